# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""OAUTHBEARER with an issuer on loopback, over https: which tokens count, new keys, and how tools get theirs."""

import base64
import contextlib
import hmac
import http.server
import json
import os
import ssl
import threading
import time
import unittest.mock
import urllib.parse

from lib import secure
from lib.node import wait_until
from lib.secure import OAUTH, PASSWORD, Refused
from lib.secured_node import SecuredNodeTest

PACKAGE = "org.apache.kafka.common.security.oauthbearer"
SHARED = os.urandom(48)


def encoded(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Issuer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(200 if self.path == "/keys" else 404, {"keys": self.server.test.keys})

    def do_POST(self):
        """An assertion is given back as the token: so the node checks its signature."""
        self.server.test.posted = self.path, self.rfile.read(int(self.headers["Content-Length"])).decode()
        form = dict(urllib.parse.parse_qsl(self.server.test.posted[1]))
        self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        token = form.get("assertion") or form.get("client_assertion")
        if self.headers["Authorization"] == "Basic " + base64.b64encode(f"id:{PASSWORD}".encode()).decode():
            token = self.server.test.token()
        refusal = {"error": "invalid_client", "error_description": "who are you"}
        self.answer(200 if token else 401, {"access_token": token} if token else refusal)

    def log_message(self, *_):
        pass

    def answer(self, status, content):
        body = json.dumps(content).encode()
        self.wfile.write(
            b"HTTP/1.1 %d -\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\n\r\n" % (status, len(body), body)
        )


class OAuthTest(SecuredNodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.signer = cls.ca.issue("signer", rsa=True)
        modulus = secure.run("openssl", "rsa", "-in", cls.signer.key, "-noout", "-modulus").decode().split("=")[1]
        point = secure.run("openssl", "pkey", "-in", cls.alice.key, "-pubout", "-outform", "DER")[-64:]
        cls.keys = [
            {"kty": "RSA", "kid": "one", "e": "AQAB", "n": encoded(bytes.fromhex(modulus))},
            {"kty": "EC", "crv": "P-256", "x": encoded(point[:32]), "y": encoded(point[32:])},
            {"kty": "oct", "kid": "shared", "k": encoded(SHARED)},
        ]
        cls.keys += [cls.keys[0] | {"kid": name, "key_ops": [name]} for name in ("verify", "encrypt")]
        issuer = cls.enterClassContext(http.server.HTTPServer(("127.0.0.1", 0), Issuer))
        sealed = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        sealed.load_cert_chain(cls.server.pem)
        issuer.socket, issuer.test = sealed.wrap_socket(issuer.socket, server_side=True), cls
        threading.Thread(target=issuer.serve_forever, daemon=True).start()
        cls.addClassCleanup(issuer.shutdown)
        cls.url, allowed = f"https://127.0.0.1:{issuer.server_port}", "-Dorg.apache.kafka.sasl.oauthbearer.allowed"
        filed = cls.filed = cls.signer.key.with_suffix(".jwks")
        filed.write_text(json.dumps({"keys": cls.keys}))
        cls.options = f"{allowed}.urls={cls.url}/keys,{cls.url}/token,file:{filed} {allowed}.files={cls.alice.key}"
        cls.module = f'{OAUTH} ssl.truststore.location="{cls.ca.crt}";'
        unsigned = {
            "sasl.enabled.mechanisms": "OAUTHBEARER",
            "oauthbearer.sasl.jaas.config": f"{OAUTH} unsecuredValidatorPrincipalClaimName=sub;",
        }
        cls.signed = unsigned | {
            "oauthbearer.sasl.jaas.config": cls.module,
            "oauthbearer.sasl.server.callback.handler.class": f"{PACKAGE}.OAuthBearerValidatorCallbackHandler",
            "oauthbearer.sasl.oauthbearer.jwks.endpoint.url": f"{cls.url}/keys",
            "sasl.oauthbearer.expected.audience": "other,kafka",
            "sasl.oauthbearer.expected.issuer": "us",
        }
        lenient = cls.signed | {
            "oauthbearer.sasl.oauthbearer.jwks.endpoint.url": f"file:{filed}",
            "oauthbearer.sasl.oauthbearer.token.endpoint.url": "http://127.0.0.1:1/unused",
            "sasl.oauthbearer.sub.claim.name": "login",
            "sasl.oauthbearer.scope.claim.name": "scp",
            "sasl.oauthbearer.clock.skew.seconds": "1000",
        }
        listeners = {"SIGNED": cls.signed, "UNSIGNED": unsigned, "LENIENT": lenient}
        cls.start(**{name: ("SASL_PLAINTEXT", settings) for name, settings in listeners.items()})

    @classmethod
    def token(cls, alg="RS256", kid="one", **claims):
        claims = {"sub": "alice", "iss": "us", "aud": ["kafka"], "iat": 1, "exp": time.time() + 600} | claims
        text = ".".join(encoded(json.dumps(part).encode()) for part in ({"alg": alg, "kid": kid}, claims))
        if alg == "none":
            return text + "."
        if kid == "shared":
            return text + "." + encoded(hmac.digest(SHARED, text.encode(), f"sha{alg[2:]}"))
        padding = ["-sigopt", "rsa_padding_mode:pss"] if alg.startswith("PS") else []
        return (
            text
            + "."
            + encoded(
                secure.run("openssl", "dgst", f"-sha{alg[2:]}", "-sign", cls.signer.key, *padding, given=text.encode())
            )
        )

    def owner(self, token, listener="SIGNED"):
        with contextlib.suppress(Refused):
            return self.who(listener, login=("OAUTHBEARER", token))

    def test_a_token_counts_when_the_issuer_has_signed_it_for_us_and_for_now(self):
        now = time.time()
        for good in ({}, {"alg": "PS384"}, {"aud": "other"}, {"nbf": now + 20}, {"exp": 1e300}, {"scope": ["a", "b"]}):
            self.assertEqual(self.owner(self.token(**good)), "alice", good)
        bad = {
            "alg": ["none", "HS256", "ES256"],
            "iss": ["them"],
            "aud": [[]],
            "sub": [" ", 5],
            "exp": [None, "x", now - 60],
            "iat": [None],
            "nbf": [now + 500],
            "scope": ["", ["a", " a"]],
        }
        for name, values in bad.items():
            for value in values:
                self.assertIsNone(self.owner(self.token(**{name: value})), f"{name} {value}")
        self.assertIsNone(
            self.owner(self.token(sub="admin").rpartition(".")[0] + "." + self.token().rpartition(".")[2])
        )
        self.assertIsNone(self.owner(self.token(), "UNSIGNED"))
        self.logged("listener UNSIGNED is open to everybody, under any name")

    def test_keys_may_lie_in_a_file_and_the_claims_and_the_skew_be_others(self):
        now = time.time()
        self.assertEqual(self.owner(self.token(sub="admin", login="alice", nbf=now + 500), "LENIENT"), "alice")
        self.assertIsNone(self.owner(self.token(login="alice", nbf=now + 2000), "LENIENT"))
        self.assertIsNone(self.owner(self.token(), "LENIENT"))
        self.assertEqual(self.owner(self.token(login="alice", scope=""), "LENIENT"), "alice")
        self.assertIsNone(self.owner(self.token(login="alice", scp=""), "LENIENT"))

    def test_a_key_serves_only_what_it_is_for(self):
        now = time.time()
        for good in ({"kid": "shared", "alg": "HS256"}, {"kid": "shared", "alg": "HS384"}, {"kid": "verify"}):
            self.assertEqual(self.owner(self.token(**good)), "alice", good)
        for bad in (
            {"kid": "shared", "alg": "HS512"},
            {"kid": "shared"},
            {"kid": "encrypt"},
            {"nbf": now + 20, "exp": now + 10},
        ):
            self.assertIsNone(self.owner(self.token(**bad)), bad)
        for bits, expected in ((256, "alice"), (384, None)):  # the key's curve is P-256
            text = self.token(alg=f"ES{bits}", kid="").rpartition(".")[0]
            der = secure.run("openssl", "dgst", f"-sha{bits}", "-sign", self.alice.key, given=text.encode())
            numbers = (der[4 : 4 + der[3]], der[6 + der[3] :])
            signature = b"".join(int.from_bytes(number).to_bytes(32) for number in numbers)
            self.assertEqual(self.owner(f"{text}.{encoded(signature)}"), expected)

    def test_withdrawn_keys_count_no_more_and_a_broken_key_set_changes_nothing(self):
        token, whole = self.token(login="alice"), self.filed.read_text()
        self.filed.write_text('{"error": "busy"}')
        self.logged("cannot refresh the issuer's keys, keeping the old ones")
        self.assertEqual(self.owner(token, "LENIENT"), "alice")
        self.filed.write_text('{"keys": []}')
        self.logged("every token is refused")
        self.assertIsNone(self.owner(token, "LENIENT"))
        self.filed.write_text(whole)
        wait_until(lambda: self.owner(token, "LENIENT") == "alice", 30, "the keys are back")

    def fetch_token(self, url, options="", **own):
        self.enterContext(
            unittest.mock.patch.object(
                self, "options", f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={url} {options}"
            )
        )
        settings = {
            "token.endpoint.url": url,
            "client.credentials.client.id": "id",
            "client.credentials.client.secret": PASSWORD,
        } | own
        client = {
            "security.protocol": "SASL_PLAINTEXT",
            "sasl.mechanism": "OAUTHBEARER",
            "sasl.jaas.config": self.module,
        }
        client["sasl.login.callback.handler.class"] = f"{PACKAGE}.OAuthBearerLoginCallbackHandler"
        client["sasl.login.retry.backoff.max.ms"] = 1
        return self.tool("SIGNED", client | {f"sasl.oauthbearer.{key}": value for key, value in settings.items()})

    def test_the_node_warns_of_an_issuer_without_tls(self):
        [line] = [line for line in self.node.log_text().splitlines() if "is not an https address" in line]
        self.assertRegex(line, "listener LENIENT: .*sasl.oauthbearer.token.endpoint.url")

    def test_the_scope_is_encoded_only_on_request(self):
        for encodes, sent in (("false", "a+b c"), ("true", "a%2Bb+c")):
            self.assertIn("hers", self.fetch_token(f"{self.url}/token", scope="a+b c", **{"header.urlencode": encodes}))
            self.assertEqual(self.posted[1], f"grant_type=client_credentials&scope={sent}")

    def test_only_javas_properties_name_a_proxy(self):
        plain = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Issuer))
        plain.test = type(self)
        threading.Thread(target=plain.serve_forever, daemon=True).start()
        self.addCleanup(plain.shutdown)
        url = (
            f"http://127.0.0.1:{plain.server_port}/token"  # the server is its own proxy, and sees which it was asked as
        )
        self.enterContext(unittest.mock.patch.dict(os.environ, http_proxy=url, no_proxy=""))
        self.assertIn("hers", self.fetch_token(url))
        self.assertEqual(self.posted[0], "/token")
        proxy = f"-Dhttp.proxyHost=127.0.0.1 -Dhttp.proxyPort={plain.server_port} -Dhttp.nonProxyHosts="
        self.assertIn("hers", self.fetch_token(url, proxy))
        self.assertEqual(self.posted[0], url)

    def test_an_issuer_with_another_hosts_certificate_is_refused_and_its_url_has_no_secret(self):
        other = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Issuer))
        sealed = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        sealed.load_cert_chain(self.ca.issue("elsewhere", hosts="DNS:elsewhere.test").pem)
        other.socket = sealed.wrap_socket(other.socket, server_side=True)
        threading.Thread(target=other.serve_forever, daemon=True).start()
        self.addCleanup(other.shutdown)
        for host in ("127.0.0.1", "localhost"):
            said = self.fetch_token(f"https://id:{PASSWORD}@{host}:{other.server_port}/token?key={PASSWORD}")
            self.assertIn("it is for [DNS:elsewhere.test]", said)

    def test_a_new_key_of_the_issuer_is_asked_for(self):
        self.keys.append(self.keys[0] | {"kid": "two"})
        token = self.token(kid="two")
        wait_until(lambda: self.owner(token) == "alice", 30, "the key is known")

    def test_tools_get_a_token_for_a_secret_or_an_assertion(self):
        client = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER"}
        self.assertIn(
            "hers",
            self.tool("UNSIGNED", client | {"sasl.jaas.config": f"{OAUTH} unsecuredLoginStringClaim_sub=alice;"}),
        )
        client |= {
            "sasl.jaas.config": self.module,
            "sasl.login.callback.handler.class": f"{PACKAGE}.OAuthBearerLoginCallbackHandler",
        }
        assertion = {
            "algorithm": "ES256",
            "private.key.file": self.alice.key,
            "claim.iss": "us",
            "claim.sub": "alice",
            "claim.aud": "kafka",
        }
        assertion = {f"assertion.{key}": value for key, value in assertion.items()}
        for text, own in (
            ("hers", {"client.credentials.client.secret": PASSWORD}),
            ("HTTP status 401: invalid_client - who are you", {"client.credentials.client.secret": "other"}),
            ("not both set", {}),
            ("hers", assertion),
            ("hers", assertion | {"jwt.retriever.class": f"{PACKAGE}.JwtBearerJwtRetriever"}),
            ("invalid_token", assertion | {"assertion.claim.aud": "elsewhere"}),
            ("cannot sign", assertion | {"assertion.algorithm": "RS256"}),
            ("is not allowed", assertion | {"assertion.private.key.file": self.signer.key}),
        ):
            settings = {"token.endpoint.url": f"{self.url}/token", "client.credentials.client.id": "id"} | own
            self.assertIn(
                text,
                self.tool("SIGNED", client | {f"sasl.oauthbearer.{key}": value for key, value in settings.items()}),
            )

    def test_what_cannot_work_is_named_at_the_start(self):
        address = "oauthbearer.sasl.oauthbearer.jwks.endpoint.url"
        for text, own in {
            "it is not set": {address: None},
            "allowed.urls": {address: f"{self.url}/other"},
            "HTTP status 404": {address: f"{self.url}/token"},
            "is refused": {"oauthbearer.sasl.jaas.config": OAUTH + ";"},
            "expected.audience": {"sasl.oauthbearer.expected.audience": None},
            "expected.issuer": {"sasl.oauthbearer.expected.issuer": None},
        }.items():
            self.refused_start(
                text,
                "SASL_PLAINTEXT",
                {f"listener.name.other.{key}": value for key, value in (self.signed | own).items()},
            )
