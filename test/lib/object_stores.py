# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""MinIO and SeaweedFS from conda-forge, each with one bucket. Start them only inside tiered.only_loopback(): their
ports are fixed. They listen on loopback, and their update checks and telemetry are off."""

import hashlib
import hmac
import json
import os
import re
import subprocess
import time
from pathlib import Path

from lib import conda
from lib.node import wait_until
from lib.paths import need_program
from lib.privileges import Privilege, need
from lib.tiered import BUCKET, KEY_ID, REGION, SECRET

PORT = 9000
URL = f"http://127.0.0.1:{PORT}"


def programs() -> Path:
    return conda.environment("stores", ["minio-server=2025.01", "seaweedfs=4.18"]) / "bin"


def request(method: str, target: str, body: str = "") -> str:
    """The response, or an empty text after a failure. curl signs it, so a query must be sorted and have each `=`."""
    signing = ["--aws-sigv4", f"aws:amz:{REGION}:s3", "--user", f"{KEY_ID}:{SECRET}"]
    return send(method, target, [*signing, "--data-binary", body])


def send(method: str, target: str, options: list[str]) -> str:
    command = [need_program("curl"), "--silent", "--fail", "--max-time", "30", "--include", "--request", method]
    command += ["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "--header", "content-type: text/plain"]
    done = subprocess.run([*command, *options, f"{URL}/{BUCKET}{target}"], capture_output=True, text=True)
    return "" if done.returncode else done.stdout


def sign_listing(query: str) -> list[str]:
    """Returns curl's options for the signature of a listing. curl 8.14 would sign a %2B in the query as a space."""
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    scope = f"{now[:8]}/{REGION}/s3/aws4_request"
    headers = f"host:127.0.0.1:{PORT}\nx-amz-content-sha256:UNSIGNED-PAYLOAD\nx-amz-date:{now}\n"
    names = "host;x-amz-content-sha256;x-amz-date"
    canonical = f"GET\n/{BUCKET}\n{query}\n{headers}\n{names}\nUNSIGNED-PAYLOAD"
    text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
    key = f"AWS4{SECRET}".encode()
    for part in scope.split("/"):
        key = hmac.digest(key, part.encode(), "sha256")
    signature = hmac.digest(key, text.encode(), "sha256").hex()
    authorization = f"AWS4-HMAC-SHA256 Credential={KEY_ID}/{scope}, SignedHeaders={names}, Signature={signature}"
    return ["--header", f"x-amz-date: {now}", "--header", f"authorization: {authorization}"]


def listed_keys(query: str = "list-type=2") -> list[str]:
    """It leaves out the objects that describe the cluster and its topics."""
    response = send("GET", f"?{query}", sign_listing(query))
    assert response, f"the store refuses the listing {query}"
    keys = re.findall(r"<Key>(.*?)</Key>", response)
    return [key for key in keys if not re.search("castellan/(owners|topics)/", key)]


class Server:
    def __init__(self, folder: Path, command: list[str | Path], variables: dict[str, str]) -> None:
        self.log = folder / "server.log"
        variables = variables | {"HOME": str(folder), "PATH": os.environ["PATH"]}
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                command, cwd=folder, env=variables | {"AWS_EC2_METADATA_DISABLED": "true"}, stdout=log, stderr=log
            )

    def wait_ready(self) -> None:
        def stores_an_object() -> bool:
            assert self.process.poll() is None, self.log.read_text()[-2000:]
            request("PUT", "")
            return bool(request("PUT", "/ready", "yes") and request("DELETE", "/ready"))

        wait_until(stores_an_object, 120, lambda: self.log.read_text()[-2000:], interval=0.2)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


def minio(binaries: Path, folder: Path) -> Server:
    variables = {"MINIO_ROOT_USER": KEY_ID, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_SITE_REGION": REGION}
    variables |= {"MINIO_UPDATE": "off", "MINIO_CALLHOME_ENABLE": "off", "MINIO_BROWSER": "off", "MINIO_CI_CD": "on"}
    return Server(folder, [binaries / "minio", "server", "--address", f"127.0.0.1:{PORT}", folder / "data"], variables)


def seaweedfs(binaries: Path, folder: Path) -> Server:
    need(Privilege.MOUNT_NAMESPACE)
    identity = {"name": "test", "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}], "actions": ["Admin"]}
    (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
    options = [
        *("-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none", "-dir=."),
        *("-master.volumeSizeLimitMB=64", "-volume.max=32", "-volume.minFreeSpace=1MiB"),
        *("-s3", f"-s3.port={PORT}", "-s3.port.iceberg=0", "-s3.config=s3.json"),
    ]
    # It makes sockets with fixed names in /tmp, so it gets its own. The program itself may be below /tmp.
    script = 'exec 3< "$0" && mount --bind . /tmp && cd /tmp && exec /proc/self/fd/3 server "$@"'
    return Server(folder, ["unshare", "--mount", "sh", "-c", script, binaries / "weed", *options], {})
