# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""MkDocs hooks that make a site of pages that are written for GitHub."""

import posixpath
import re
import textwrap
from pathlib import Path
from typing import Any

HOME, INDEX = "README.md", "doc/README.md"


def sections_by_page(index: str) -> dict[str, str]:
    """The index's heading for each page: that of the table row that begins with the page, or else of its last link."""
    sections: dict[str, str] = {}
    has_own_row: set[str] = set()
    for heading, text in re.findall(r"(?ms)^## (.*?)\n(.*?)(?=^## |\Z)", index):
        for row_start, link in re.findall(r"(?m)(^\| )?\[[^]]*\]\(([^):#]+\.md)\)", text):
            page = posixpath.normpath(f"doc/{link}")
            if page not in has_own_row:
                sections.pop(page, None)
                sections[page] = heading
            if row_start:
                has_own_row.add(page)
    return sections


def submenu(menu: list[Any], title: str) -> list[Any]:
    for entry in menu:
        if isinstance(entry, dict) and title in entry:
            return entry[title]
    menu.append({title: []})
    return menu[-1][title]


def on_config(config: Any) -> None:
    """Each heading of the index becomes a menu. A folder such as doc/operations/runbooks becomes a submenu."""
    top = Path(config.docs_dir)
    sections = sections_by_page((top / INDEX).read_text())
    for path in sorted(path.relative_to(top) for path in top.rglob("*.md")):
        indexes = (str(folder / "README.md") for folder in path.parents)
        heading = next((sections[index] for index in indexes if index in sections), "Other pages")
        sections.setdefault(str(path), heading)
    config.nav = [HOME, INDEX]
    for page, heading in sections.items():
        if page in (HOME, INDEX):
            continue
        menu = submenu(config.nav, heading)
        if folder := re.match(r"doc/[^/]+/([^/]+)/", page):
            menu = submenu(menu, folder[1].capitalize())
        menu.append(page)


def reindent_lists(markdown: str) -> str:
    """GitHub aligns an item's content with its first word. Python-Markdown needs four spaces, and blank lines."""

    def reindent(match: re.Match[str]) -> str:
        if not match["rest"]:
            return match[0]
        content = reindent_lists(re.sub(rf"(?m)^ {{1,{len(match['marker'])}}}", "", match["rest"]))
        item = match["first"] + textwrap.indent(content, "    ")
        return f"\n{item}\n" if "\n\n" in item else item

    fenced_block = r"^```(?s:.*?)^```"
    list_item = r"^(?P<first>(?P<marker>- |\d+\. ).*\n)(?P<rest>(?:\n*  .*\n)*)"
    return re.sub(f"(?m){fenced_block}|{list_item}", reindent, markdown)


def on_page_markdown(markdown: str, **_: Any) -> str:
    return reindent_lists(markdown)


def on_page_content(html: str, page: Any, **_: Any) -> str:
    # GitHub needs a backslash before a bar in a table's code, and removes it. Python-Markdown keeps it.
    html = re.sub(r"(?s)<td.*?</td>", lambda cell: cell[0].replace("\\|", "|"), html)
    if 'class="mermaid"' in html:
        # Without this copy, the theme would load Mermaid from another host.
        html += f'<script src="{"../" * page.url.count("/")}mermaid/mermaid.min.js"></script>'
    return html
