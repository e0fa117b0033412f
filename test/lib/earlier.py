# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The directories that earlier releases have written (test/golden/earlier/README.md)."""

import json
import tarfile
from typing import Any

from lib.node import Node
from lib.paths import ROOT

EARLIER = ROOT / "test" / "golden" / "earlier"


def unpack(name: str, node: Node) -> None:
    """Makes that node's directory of an archive the node's own. The rest lies beside it."""
    with tarfile.open(EARLIER / f"{name}.tar.xz") as archive:
        archive.extractall(node.folder)
    (node.folder / f"node-{node.properties['node.id']}").rename(node.data)


def expected(name: str) -> Any:
    return json.loads((EARLIER / f"{name}.json").read_text())
