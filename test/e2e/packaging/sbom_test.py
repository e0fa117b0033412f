# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""packaging/sbom: the SPDX list of each kind of package."""

import hashlib
import json
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

from lib.paths import ROOT

SOURCES = "Parts of these packages are included.\nlibstdc++6: apt-get source gcc-12=1:12.2.0-14+deb12u1\n"
SOURCES += "The packages are those of debian 12.\n"
SOURCES += "libstdc++ and libgcc_s are from GCC 16.2.0. Its site has its source.\n"
CONTROL = "Package: castellan\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: test\n"


class Sbom(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.tree = self.folder / "tree"
        for name, text in ("usr/share/doc/castellan/licences/SOURCES", SOURCES), ("DEBIAN/control", CONTROL):
            (self.tree / name).parent.mkdir(parents=True, mode=0o755)
            (self.tree / name).write_text(text)

    def archive(self, name, mode, members):
        with tarfile.open(self.folder / name, mode) as archive:
            for member, path in members.items():
                archive.add(path, member)
        return self.folder / name

    def run_sbom(self, package):
        return subprocess.run([ROOT / "packaging/sbom", "9.9.9", package], capture_output=True, text=True, timeout=60)

    def contents(self, package):
        done = self.run_sbom(package)
        self.assertEqual(done.returncode, 0, done.stderr)
        document = json.loads(Path(done.stdout.strip()).read_text())
        own, *bundled = document["packages"]
        self.assertEqual(own["checksums"][0]["checksumValue"], hashlib.sha256(package.read_bytes()).hexdigest())
        related = [link["relatedSpdxElement"] for link in document["relationships"]]
        self.assertEqual(related, [entry["SPDXID"] for entry in document["packages"]])
        return [
            entry["externalRefs"][0]["referenceLocator"]
            if "externalRefs" in entry
            else "{primaryPackagePurpose} {name} {versionInfo}".format_map(entry)
            for entry in bundled
        ]

    def test_each_package_lists_what_it_bundles(self):
        deb = self.folder / "castellan.deb"
        subprocess.run(["dpkg-deb", "--root-owner-group", "--build", self.tree, deb], check=True, capture_output=True)
        tarball = self.archive("castellan.tar.gz", "w:gz", {"castellan": self.tree})
        blobs = {"blobs/amd64": tarball, "blobs/arm64": tarball, "blobs/config": self.tree / "DEBIAN/control"}
        purl = "pkg:deb/debian/libstdc%2B%2B6@1%3A12.2.0-14%2Bdeb12u1?distro=debian-12&upstream=gcc-12"
        expected = [purl, "pkg:generic/gcc@16.2.0", "OPERATING-SYSTEM debian 12"]
        for package in deb, tarball, self.archive("image.tar", "w", blobs):
            self.assertEqual(self.contents(package), expected, package)
        self.assertEqual(self.contents(self.archive("castellan-chart.tgz", "w:gz", {})), [])

    def test_an_archive_without_a_list_of_sources_is_refused(self):
        done = self.run_sbom(self.archive("other.tar", "w", {}))
        self.assertEqual(done.returncode, 1)
        self.assertIn("other.tar: it has no share/doc/castellan/licences/SOURCES", done.stderr)


if __name__ == "__main__":
    unittest.main()
