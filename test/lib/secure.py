# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Certificates, and the raw client over TLS and SASL. All keys are made when a test runs.

ca = Authority(folder)
server = ca.issue("server", "/CN=localhost")        # .pem (key and chain), .key, .crt, .pkcs12(), .jks()
ports = listen(node, TLS=("SSL", stores(server, ca)))  # before the node is formatted
connect(ports["TLS"], ca, ca.issue("alice"), login=("PLAIN", "alice", "pw"))
"""

import base64
import hashlib
import hmac
import secrets
import ssl
import subprocess
from pathlib import Path

from lib import wire
from lib.messages import ask
from lib.ports import free_ports

PASSWORD = secrets.token_hex(8)  # of the stores
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"


def run(*command, given=None):
    done = subprocess.run(list(map(str, command)), input=given, capture_output=True, timeout=120)
    assert done.returncode == 0, f"{command}: {done.stdout} {done.stderr}"
    return done.stdout


class Certificate:
    def __init__(self, folder, name, subject, issuer, extensions, rsa=False):
        self.folder = Path(folder)
        self.key, self.crt, self.pem = (self.folder / f"{name}.{end}" for end in ("key", "crt", "pem"))
        kind = ["rsa:2048"] if rsa else ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"]
        words = [*"openssl req -x509 -nodes -utf8 -days 30 -newkey".split(), *kind, "-subj", subject]
        words += ["-CA", issuer.crt, "-CAkey", issuer.key] if issuer else []
        run(*words, "-keyout", self.key, "-out", self.crt, *(f"-addext={one}" for one in extensions))
        self.chain = self.crt.read_text() + (issuer.chain if issuer else "")
        self.pem.write_text(self.key.read_text() + self.chain)
        self.der = ssl.PEM_cert_to_DER_cert(self.crt.read_text())

    def pkcs12(self, *flags):
        path = self.pem.with_suffix(f".{''.join(flags)}p12")
        run(
            *f"openssl pkcs12 -export -name own -passout pass:{PASSWORD}".split(), "-in", self.pem, "-out", path, *flags
        )
        return path

    def jks(self, key_password=PASSWORD):
        """Needs a JDK."""
        path = self.pem.with_suffix(".jks")
        words = f"-srcstorepass {PASSWORD} -deststorepass {PASSWORD} -destkeypass {key_password} -deststoretype JKS"
        run(
            "keytool",
            "-importkeystore",
            "-alias",
            "own",
            "-srckeystore",
            self.pkcs12(),
            "-destkeystore",
            path,
            *words.split(),
        )
        return path


class Authority(Certificate):
    def __init__(self, folder, name="authority", issuer=None, rsa=False):
        # Python 3.13 refuses an authority without a key usage.
        super().__init__(folder, name, f"/CN={name}", issuer, ["keyUsage=critical,keyCertSign,digitalSignature"], rsa)

    def issue(self, name, subject=None, hosts="DNS:localhost,IP:127.0.0.1", rsa=False):
        extensions = ["basicConstraints=CA:FALSE", f"subjectAltName={hosts}"]
        return Certificate(self.folder, name, subject or f"/CN={name}", self, extensions, rsa)


def stores(own=None, trusted=None):
    """Their settings."""
    files = {"keystore": own and own.pem, "truststore": trusted and trusted.crt}
    return {
        f"ssl.{store}.{key}": value
        for store, path in files.items()
        if path
        for key, value in (("type", "PEM"), ("location", path))
    }


def listen(node, **listeners):
    """Gives the node more listeners, NAME=(protocol, its own settings). {NAME: port}"""
    ports = dict(zip(listeners, free_ports(len(listeners)), strict=True))
    for name, (protocol, settings) in listeners.items():
        for key in ("listeners", "advertised.listeners"):
            node.properties[key] += f",{name}://127.0.0.1:{ports[name]}"
        node.properties["listener.security.protocol.map"] += f",{name}:{protocol}"
        node.properties.update({f"listener.name.{name.lower()}.{key}": value for key, value in settings.items()})
    return ports


def context(trusted, own=None, newest=ssl.TLSVersion.TLSv1_3):
    made = ssl.create_default_context(cafile=trusted.crt)
    made.maximum_version = newest
    if own:
        made.load_cert_chain(own.pem)
    return made


def connect(port, trusted=None, own=None, login=None, timeout=30, **options):
    connection = wire.Connection(port, timeout=timeout)
    try:
        if trusted:
            connection.socket = context(trusted, own, **options).wrap_socket(
                connection.socket, server_hostname="localhost"
            )
        if login:
            log_in(connection, *login)
    except BaseException:
        connection.close()
        raise
    return connection


class Refused(Exception):
    """args: the error code and what the node said."""


def shake_hands(connection, mechanism, version=1):
    answer = ask(connection, "SaslHandshake", version, Mechanism=mechanism)
    if answer["ErrorCode"]:
        raise Refused(answer["ErrorCode"], answer["Mechanisms"])


def say(connection, message):
    """One message of a mechanism, and the node's."""
    answer = ask(connection, "SaslAuthenticate", 2, AuthBytes=message)
    if answer["ErrorCode"]:
        raise Refused(answer["ErrorCode"], answer["ErrorMessage"])
    connection.lifetime_ms = answer["SessionLifetimeMs"]
    return answer["AuthBytes"].decode()


def log_in(connection, mechanism, user, password=None, extensions=""):
    """With OAUTHBEARER `user` is the token."""
    shake_hands(connection, mechanism)
    if mechanism == "PLAIN":
        say(connection, f"\0{user}\0{password}")
    elif mechanism == "OAUTHBEARER":
        if say(connection, f"n,,\1auth=Bearer {user}\1\1"):
            say(connection, "\1")
    else:
        digest, first = "sha" + mechanism[-3:], f"n={user},r={secrets.token_hex(12)}{extensions}"
        challenge = say(connection, "n,," + first)
        nonce, salt, iterations = (part[2:] for part in challenge.split(","))
        salted = hashlib.pbkdf2_hmac(digest, password.encode(), base64.b64decode(salt), int(iterations))
        key, said = hmac.digest(salted, b"Client Key", digest), f"{first},{challenge},c=biws,r={nonce}".encode()
        mask = hmac.digest(hashlib.new(digest, key).digest(), said, digest)
        proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, mask, strict=True))).decode()
        signature = base64.b64decode(say(connection, f"c=biws,r={nonce},p={proof}")[2:])
        assert signature == hmac.digest(hmac.digest(salted, b"Server Key", digest), said, digest)
