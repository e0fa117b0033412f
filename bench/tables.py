#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""bench/tables.py [CHECKOUT]: writes the results in build/bench into README.md and bench/README.md.

It replaces the text between <!-- table NAME --> and <!-- end -->. NAME is a file of build/bench/results, "headlines" or
"origin". It changes nothing unless all these results exist, and come from one commit and one machine.
The headlines also need a run with BENCH_SYNCS=0. labels.py has the labels of the rows.
"""

import json
import re
import shutil
import sys
from pathlib import Path
from typing import Any

from labels import HEADLINES, LABELS, UNITS

Row = dict[str, Any]

PAGES = ("README.md", "bench/README.md")
REGION = re.compile(r"(?s)<!-- table (\S+) -->.*?<!-- end -->")
COLUMNS = {"kafka": "Apache Kafka 4.4", "castellan": "Castellan", "unsynced": "Castellan without syncs"}
# The picture below a table: its description, its link from that page, and thereby its file in build/bench.
PLOTS = {
    "headlines": ("Latency against rate for keyed records in small batches", "bench/keyed-panel.svg"),
    "keyed": ("Latency against rate in the five keyed workloads", "keyed.svg"),
    "distance": ("Rates and waits with a delay between the brokers", "distance.svg"),
}


def cell(row: Row, kind: str) -> str:
    """Returns the figure with three digits, and with the conditions that limit what it shows."""
    if kind not in row["values"]:
        return ""
    value = float(f"{row['values'][kind]:.3g}")
    notes = ["short of CPU"] if kind in row["short_of_cpu"] else []
    notes += ["warm-up cut short"] if kind == "kafka" and row.get("is_cold") else []
    return (f"{value:,.0f}" if value >= 100 else f"{value:g}") + (f" ({', '.join(notes)})" if notes else "")


def with_unit(label: str, unit: str) -> str:
    """Returns the label with its unit, and with a capital unless it begins with a percentile."""
    label = label if re.match(r"p\d", label) else label[0].upper() + label[1:]
    return f"{label} ({UNITS.get(unit, unit)})" if unit else label


def published_label(name: str, question: str) -> str | None:
    for pattern, label in LABELS.get(name, {}).items():
        if found := re.fullmatch(pattern, question):
            return label and found.expand(label)
    return question


def labelled(name: str, rows: list[Row]) -> dict[str, Row]:
    """Returns the rows to publish, by their labels. Exits if two figures of one server would get the same label."""
    result: dict[str, Row] = {}
    load = ""
    for row in rows:
        if not (label := published_label(name, row["question"])):
            continue
        label = with_unit(label.replace("{load}", load), row["unit"])
        load = label.partition(":")[0] if ":" in label else load
        earlier = result.get(label, row)["values"]
        if any(row["values"].get(kind, value) != value for kind, value in earlier.items()):
            sys.exit(f"{name}.json has two figures for '{label}'. Run it with its defaults, or correct labels.py.")
        result[label] = {**row, "values": earlier | row["values"]}
    return result


def table(title: str, rows: dict[str, Row]) -> str:
    kinds = [kind for kind in COLUMNS if any(kind in row["values"] for row in rows.values())]
    lines = [[title, *(COLUMNS[kind] for kind in kinds)], ["---", *["---:"] * len(kinds)]]
    lines += [[label, *(cell(row, kind) for kind in kinds)] for label, row in rows.items()]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


class Results:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.origin: dict[str, str] = {}
        self.pictures: list[Path] = []
        self.read("keyed")

    def read(self, name: str) -> dict[str, Any]:
        path = self.folder / f"{name}.json"
        if not path.exists():
            sys.exit(f"{path} is missing. Run that benchmark first.")
        result = dict(json.loads(path.read_text()))
        self.origin = self.origin or result["origin"]
        if result["origin"] != self.origin:
            sys.exit(f"{path} is from {result['origin']}, and keyed.json from {self.origin}. Run the older one again.")
        return result

    def find_row(self, name: str, question: str) -> Row:
        """Returns the first row that matches the pattern `question`."""
        rows = self.read(name)["rows"]
        is_cold = any(row["question"].endswith("warm-up cut short") for row in rows)
        for row in rows:
            if re.fullmatch(question, row["question"]):
                return {**row, "is_cold": is_cold}
        sys.exit(f"{name}.json lacks '{question}'. Run the whole benchmark again.")

    def headline(self, name: str, question: str, label: str) -> tuple[str, Row]:
        """Returns a label, and its row with Castellan's figure of the run without syncs."""
        row = self.find_row(name, question)
        unsynced = self.find_row(f"{name}-unsynced", re.escape(row["question"]))
        row["values"]["unsynced"] = unsynced["values"]["castellan"]
        row["short_of_cpu"] += ["unsynced"] if "castellan" in unsynced["short_of_cpu"] else []
        return with_unit(re.sub(question, label, row["question"], count=1), row["unit"]), row

    def picture(self, name: str) -> str:
        if name not in PLOTS:
            return ""
        description, link = PLOTS[name]
        path = self.folder.parent / Path(link).name
        if not path.exists():
            sys.exit(f"{path} is missing. Install matplotlib with scripts/setup bench, and run that benchmark again.")
        self.pictures.append(path)
        return f"\n\n![{description}]({link})"

    def text(self, name: str) -> str:
        if name == "origin":
            return "These results are from the `{preset}` build of commit {commit}, on {machine}.".format(**self.origin)
        if name == "headlines":
            cores = self.origin["machine"].partition(" of ")[0]
            return table(f"Servers and clients on {cores}", dict(self.headline(*headline) for headline in HEADLINES))
        result = self.read(name)
        return table(f"`{result['command']}`", labelled(name, result["rows"]))

    def region(self, found: re.Match[str]) -> str:
        return f"<!-- table {found[1]} -->\n\n{self.text(found[1])}{self.picture(found[1])}\n\n<!-- end -->"


def main(checkout: Path) -> None:
    results = Results(checkout / "build/bench/results")
    texts = {page: REGION.sub(results.region, (checkout / page).read_text()) for page in PAGES}
    for picture in results.pictures:
        shutil.copy(picture, checkout / "bench")
    for page, text in texts.items():
        (checkout / page).write_text(text)


if __name__ == "__main__":
    main(Path(sys.argv[1]) if sys.argv[1:] else Path(__file__).resolve().parents[1])
