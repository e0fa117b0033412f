# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What the Apache License requires of each package."""

from pathlib import Path

from lib.paths import ROOT


def assert_licence_in(folder: Path) -> None:
    """The folder has the whole licence, and the NOTICE file if the source tree has one."""
    text = (folder / "LICENSE.txt").read_text()
    assert "END OF TERMS AND CONDITIONS" in text, f"{folder}/LICENSE.txt is not the whole licence"
    if (ROOT / "NOTICE").exists():
        assert (folder / "NOTICE").read_text() == (ROOT / "NOTICE").read_text(), f"{folder}/NOTICE differs"
