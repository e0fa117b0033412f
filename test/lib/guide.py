# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The `sh` blocks of a page of the manual, in their order, and the `text` blocks that show their output.

page = Guide("tutorial")
printed = terminal.run(page.next("console-consumer"))   # the next block, which must have those words
page.assert_shows(printed)
page.assert_finished()                                  # no block was left out
"""

import re

from lib.paths import ROOT


class Guide:
    def __init__(self, name: str) -> None:
        self.name = name
        text = (ROOT / "doc" / f"{name}.md").read_text()
        blocks = re.findall(r"(?ms)^```(\w*)\n(.*?)^```$", text)
        self.blocks: list[tuple[str, str]] = [(language, block) for language, block in blocks if language != "mermaid"]

    def take(self, language: str) -> str:
        assert self.blocks, f"{self.name} has no more blocks"
        found, block = self.blocks.pop(0)
        assert found == language, f"the next block of {self.name} is not `{language}`:\n{block}"
        return block

    def next(self, words: str) -> str:
        block = self.take("sh")
        assert words in block, f"the next block of {self.name} lacks `{words}`:\n{block}"
        return block

    def assert_shows(self, printed: str) -> None:
        """The next block has the same lines, in the same order."""
        shown = self.take("text")
        lines = list(filter(None, printed.splitlines()))
        assert shown.splitlines() == lines, f"{self.name} shows\n{shown}but the output is\n{printed}"

    def assert_finished(self) -> None:
        assert not self.blocks, f"this block of {self.name} was not run:\n{self.blocks[0][1]}"
