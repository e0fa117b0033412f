# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The ARM64 .deb and tarball, and the multi-architecture image, built on x86-64. Only with ARM64_BIN."""

import json
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import arm64, containers
from lib.paths import ROOT, castellan_binary, need_program
from lib.secure import run

EM_AARCH64 = 183


def setUpModule():
    global folder
    arm64.binary()
    folder = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))


def build_both(kind):
    programs = ["--program", castellan_binary(), "--program", arm64.binary()]
    command = [ROOT / "packaging" / kind / "build", *programs, "--output", folder]
    # Compressing two optimised programs with their debug information takes minutes on a busy machine.
    return list(map(Path, subprocess.check_output(command, text=True, timeout=900).split()))


def elf_files(root):
    """{path: machine}"""
    found = {}
    for path in root.rglob("*"):
        if path.is_file() and not path.is_symlink():
            with path.open("rb") as file:
                header = file.read(20)
            if header.startswith(b"\x7fELF"):
                found[path] = int.from_bytes(header[18:], "little")
    return found


class Package(unittest.TestCase):
    def assert_runs_on_any_arm64_kernel(self, root):
        """Every file is for ARM64, and its segments can be mapped with 64 KiB pages."""
        files = elf_files(root)
        self.assertEqual(set(files.values()), {EM_AARCH64})
        alignments = re.findall(rb"(?m)^ +LOAD .* (0x\w+)$", run("readelf", "-lW", *files))
        self.assertGreaterEqual(min(int(alignment, 16) for alignment in alignments), 64 << 10)


class DebAndTarball(Package):
    def test_the_deb_depends_on_the_same_packages_as_on_x86_64(self):
        debs = build_both("deb")
        self.assertEqual([run("dpkg-deb", "--field", deb, "Architecture") for deb in debs], [b"amd64\n", b"arm64\n"])
        x86, arm = (
            set(re.findall(rb"(?:^|, )(\S+?)(?=[ ,\n])", run("dpkg-deb", "-f", deb, "Depends"))) for deb in debs
        )
        self.assertIn(b"libisal2", arm)
        self.assertEqual(arm, x86)
        run("dpkg-deb", "--extract", debs[1], folder / "deb")
        self.assert_runs_on_any_arm64_kernel(folder / "deb")

    def test_the_tarball_needs_no_library_of_the_machine(self):
        archive, home = build_both("tarball")[1], folder / "tarball"
        self.assertRegex(archive.name, r"-linux-aarch64\.tar\.gz$")
        home.mkdir()
        run("tar", "-xf", archive, "-C", home, "--strip-components=1")
        self.assert_runs_on_any_arm64_kernel(home)
        self.assertIn("OpenSSL", (home / "share/doc/castellan/licences/libssl3").read_text())
        # As its launcher does, and without the sysroot.
        command = [arm64.QEMU, home / "libexec/castellan", "--library-path", "$ORIGIN", home / "lib/castellan"]
        self.assertRegex(run(*command, "storage", "random-uuid"), rb"^[\w-]{22}\n$")


class Image(Package):
    @classmethod
    def setUpClass(cls):
        containers.need_containers()
        need_program("skopeo")
        need_program("umoci")
        [cls.archive] = build_both("image")

    def unpack(self, architecture):
        """The image that an engine on that architecture picks."""
        home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        source, layout = f"oci-archive:{self.archive}", f"{home}/layout:image"
        run("skopeo", "--override-arch", architecture, "copy", source, f"oci:{layout}")
        run("umoci", "unpack", "--image", layout, home / "bundle")
        image = containers.System(home / "bundle/rootfs")
        document = json.loads(run("skopeo", "inspect", "--config", f"oci:{layout}"))
        self.assertEqual(document["architecture"], architecture)
        image.config = document["config"]
        return image

    def emulate(self, arm, x86):
        """Does the work of a binfmt handler: replaces each program by a script that runs it under qemu."""
        for path in ("usr/lib/x86_64-linux-gnu", "lib64"):
            run("cp", "-a", x86.root / path, arm.root / path)
        shutil.copy(x86.root / "usr/bin/bash", arm.root / "x86-bash")
        shutil.copy(arm64.QEMU, arm.root / "qemu")
        for path in elf_files(arm.root):
            if path.parent.name == "bin":
                moved = path.rename(path.with_name(f".{path.name}")).relative_to(arm.root)
                path.write_text(f'#!/x86-bash\nexec /qemu -cpu neoverse-n1 -0 "$0" /{moved} "$@"\n')
                path.chmod(0o755)

    def test_the_arm64_image_has_the_same_configuration_and_serves_without_variables(self):
        arm, x86 = self.unpack("arm64"), self.unpack("amd64")
        self.assertEqual(arm.config, x86.config)
        self.assert_runs_on_any_arm64_kernel(arm.root)
        self.assertNotIn(EM_AARCH64, elf_files(x86.root).values())
        self.emulate(arm, x86)
        kafka = self.enterContext(containers.Network(arm, ["kafka"]))["kafka"]
        kafka.start().wait_for_log("Kafka Server started").write_and_read("localhost:9092")
        self.assertEqual(
            kafka.shell("uname -m; castellan-health ready; nc -z localhost 9092 2> /dev/null").split(),
            ["aarch64", "ready"],
        )
        self.assertEqual(kafka.stop(), 0)


if __name__ == "__main__":
    unittest.main()
