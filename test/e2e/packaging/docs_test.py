# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The manual's links, paths and metric names resolve, each page is in the index, and each alert has a runbook."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.paths import ROOT, castellan_binary

FOLDERS = [ROOT / name for name in "bench cmake config doc fuzz packaging schema scripts spec src test".split()]
PAGES = sorted([*ROOT.glob("*.md"), *(page for folder in FOLDERS for page in folder.rglob("*.md"))])
RUNBOOKS = ROOT / "doc/operations/runbooks"


def prose(page):
    return re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text())


def anchors(page):
    """As GitHub derives them from the headings."""
    titles = re.findall(r"(?m)^#+ (.*)", prose(page))
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in titles}


def links(page):
    """(target file, anchor) of each link that stays in the repository."""
    for link in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`\n]*`", "code", prose(page))):
        if "://" not in link:
            path, _, anchor = link.partition("#")
            yield Path(os.path.normpath(page.parent / path)) if path else page, anchor


def broken_links(top, pages):
    found = [(page, target, anchor) for page in pages for target, anchor in links(page)]
    assert len(found) > 200, f"{top} has only {len(found)} links"
    return [
        f"{page.relative_to(top)}: {os.path.relpath(target, top)}#{anchor}"
        for page, target, anchor in found
        if not (target.is_relative_to(top) and target.exists()) or (anchor and anchor not in anchors(target))
    ]


def without_braces(pattern):
    if not (choice := re.search(r"\{([^{}]*)\}", pattern)):
        return [pattern]
    return [one for word in choice[1].split(",") for one in without_braces(pattern.replace(choice[0], word, 1))]


def named_paths(page):
    """Words in backticks that start with a top-level folder of the repository or of src/, or that name a C++ file."""
    tops = {path.name for path in [*FOLDERS, *(ROOT / "src").iterdir()]}
    for quoted in re.findall(r"`([^`\n]+)`", prose(page)):
        for word in quoted.split():
            is_path = "/" in word and word.split("/")[0] in tops or word.endswith((".h", ".cc"))
            if is_path and re.fullmatch(r"[\w./*{},-]+", word):
                yield from without_braces(word.rstrip("/"))


def names_of_tests():
    files = [*(ROOT / "src").rglob("*_test.cc"), *(ROOT / "test").rglob("*_test.py")]
    return set(re.findall(r"(?:TEST\w*\(\w+,|def)\s+(\w+)", "".join(file.read_text() for file in files)))


class Manual(unittest.TestCase):
    maxDiff = None

    def test_each_link_and_anchor_resolves(self):
        self.assertEqual(broken_links(ROOT, PAGES), [])

    def test_each_named_path_exists(self):
        """A path is relative to the top or to src/. A C++ file may be named by the end of its path."""
        sources = [str(path) for folder in FOLDERS for path in folder.rglob("*") if path.suffix in (".h", ".cc")]
        generated = (ROOT / "src/protocol/schemac/main.cc").read_text()

        def exists(path):
            is_source = any(source.endswith(f"/{path}") for source in sources) or f'{path}"' in generated
            return is_source or any(any(base.glob(path)) for base in (ROOT, ROOT / "src"))

        found = [(page, path) for page in PAGES for path in named_paths(page)]
        self.assertGreater(len(found), 200)
        self.assertEqual([f"{page.relative_to(ROOT)}: {path}" for page, path in found if not exists(path)], [])

    def test_each_page_that_the_source_names_exists(self):
        """Messages and comments name a page by its path, and sometimes a section of it."""
        sources = [path for path in (ROOT / "src").rglob("*") if path.suffix in (".h", ".cc", ".inc")]
        named = {name for path in sources for name in re.findall(r"\b(doc/[\w/-]+\.md)#?([\w-]*)", path.read_text())}
        self.assertGreater(len(named), 30)

        def exists(page, anchor):
            return page.exists() and (not anchor or anchor in anchors(page))

        self.assertEqual([(page, anchor) for page, anchor in sorted(named) if not exists(ROOT / page, anchor)], [])

    def test_each_named_alert_exists(self):
        alerts = set(re.findall(r"- alert: (\w+)", (ROOT / "packaging/monitoring/alerts.yml").read_text()))
        named = {name for page in PAGES for name in re.findall(r"`(Castellan[A-Z]\w+)`", page.read_text())}
        self.assertGreater(len(named), 30)
        self.assertEqual(sorted(named - alerts - {"CastellanError"}), [])  # an exception of the pytest plug-in

    def test_each_place_that_gives_up_data_names_an_existing_test(self):
        tests = names_of_tests()
        page = (ROOT / "doc/internals/giving-up-data.md").read_text()
        rows = [line.split("|") for line in page.splitlines() if ".cc`" in line]
        self.assertGreater(len(rows), 50)
        named = [name.strip(" `") for row in rows for name in row[-2].split(",")]
        self.assertEqual([name for name in named if name not in tests], [])

    def test_each_wait_names_existing_tests_and_findings_of_the_doctor(self):
        folders = ROOT / "src/tools/doctor", ROOT / "src/metadata/diagnosis"
        sources = [file for folder in folders for file in folder.iterdir() if not file.stem.endswith("_test")]
        literals = set(re.findall(r'"([a-z-]+)"', "".join(file.read_text() for file in sources)))
        documented = set(re.findall(r"`([a-z-]+)`", (ROOT / "doc/reference/tools/doctor.md").read_text()))
        table = (ROOT / "doc/internals/waits.md").read_text().split("|---|\n")[1].split("\n\n")[0]
        rows = [line.split("|") for line in table.splitlines() if not line.startswith("| **")]
        self.assertGreater(len(rows), 50)
        for column, existing in (-3, names_of_tests()), (-2, literals & documented):
            named = [name for row in rows for name in re.findall(r"`([^`]+)`", row[column]) or [row[column]]]
            self.assertEqual([name for name in named if name not in existing], [])

    def test_each_page_is_in_an_index(self):
        listed = {target for index in (ROOT / "doc").rglob("README.md") for target, _ in links(index)}
        pages = set((ROOT / "doc").rglob("*.md")) - {ROOT / "doc/README.md"}
        self.assertEqual(sorted(pages - listed), [])

    def test_each_metric_in_the_operations_guide_is_in_the_reference(self):
        reference = (ROOT / "doc/reference/metrics.md").read_text()
        guide = "".join(page.read_text() for page in (ROOT / "doc/operations").rglob("*.md"))
        named = set(re.findall(r"`((?:kafka|castellan|process)_\w+)`", guide))
        self.assertGreater(len(named), 10)
        self.assertEqual([name for name in sorted(named) if f"`{name}`" not in reference], [])

    def test_each_metric_of_the_alerts_is_in_the_reference(self):
        reference = (ROOT / "doc/reference/metrics.md").read_text()
        alerts = (ROOT / "packaging/monitoring/alerts.yml").read_text()
        named = set(re.findall(r"\b(?:kafka|castellan|process)_\w+", alerts))
        named = {re.sub(r"(?<=_seconds)_(sum|count)$", "", name) for name in named}  # series of a histogram
        self.assertGreater(len(named), 10)
        self.assertEqual([name for name in sorted(named) if f"`{name}`" not in reference], [])

    def test_each_metric_with_a_healthy_value_has_an_alert(self):
        table = (ROOT / "doc/operations/monitoring.md").read_text().split("## What to watch")[1].split("\n## ")[0]
        healthy = re.findall(r"`(\w+)`[^|]*\| (?!Stable)\w[^|]*\|\n", table)
        self.assertGreater(len(healthy), 10)
        alerts = (ROOT / "packaging/monitoring/alerts.yml").read_text()
        self.assertEqual([name for name in healthy if name not in alerts], [])

    def test_each_alert_links_to_its_own_runbook(self):
        rules = (ROOT / "packaging/monitoring/alerts.yml").read_text().split("- alert: ")[1:]
        self.assertTrue(rules)
        for rule in rules:
            alert = rule.split()[0]
            with self.subTest(alert):
                url = re.search(r"runbook_url: file:///usr/share/doc/castellan/(\S+)", rule)
                self.assertTrue(url, "it has no runbook_url")
                runbook = ROOT / url[1]
                self.assertIn(f"`{alert}`", runbook.read_text())
                self.assertRegex((RUNBOOKS / "README.md").read_text(), rf"`{alert}` .*\({runbook.name}\)")


class InstalledManual(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="castellan manual ")))

    def test_each_link_and_anchor_resolves(self):
        subprocess.check_output([ROOT / "scripts/install-tree", self.folder, castellan_binary()], timeout=300)
        top = self.folder / "share/doc/castellan"
        self.assertEqual(broken_links(top, top.rglob("*.md")), [])

    def test_it_has_exactly_the_files_that_links_reach(self):
        reached = {
            "README.md": "[Missing](missing.md), [outside](../outside.txt) and [web](https://example.org/)",
            "doc/page.md": "[Results](../bench/README.md#results)",
            "bench/README.md": "![Plot](plots/latency.svg) and [back](../doc/page.md)",
            "bench/plots/latency.svg": "",
        }
        tree, installed = self.folder / "tree", self.folder / "share/installed"
        for name, text in {**reached, "bench/other.md": "", "scripts/other": "", "../outside.txt": ""}.items():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_text(text)
        script = shutil.copy(ROOT / "scripts/install-manual", tree / "scripts")
        subprocess.run([script, installed], check=True, timeout=60)
        copied = {os.path.relpath(path, installed) for path in installed.parent.rglob("*") if path.is_file()}
        self.assertEqual(copied, set(reached))


if __name__ == "__main__":
    unittest.main()
