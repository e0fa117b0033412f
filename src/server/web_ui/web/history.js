// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The timeline of the cluster or of one topic (history.json). The fragment of the address holds the filters.

import { aside, badge, counted, foreign, h, note, show, table } from "./elements.js";
import { requestJson } from "./record_list.js";
import { localTime } from "./record_row.js";

const TYPING_PAUSE_MS = 400;
const GIVE_UP_AFTER_MS = 60000;

const controls = Object.fromEntries([...document.querySelectorAll("input, select")].map((one) => [one.name, one]));
const timeText = (ms) => localTime(new Date(ms)).slice(0, 19).replace("T", " ");
let rows = [];
let requests = 0;

function filters() {
  const { topic, partition, kind, until } = controls;
  const time = until.value && `${Math.max(0, new Date(until.value).getTime())}`;
  const all = { topic: topic.value.trim(), partition: partition.value, kind: kind.value, until: time };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value));
}

function authorOf({ principal, address, client_id: client }) {
  if (!principal) return "–";
  return [foreign(principal), h("small", {}, foreign([address, client].filter(Boolean).join(" · ")))];
}

function showPage({ has_older: hasOlder, reaches_back_to: reach, shows_authors: showsAuthors }) {
  show("reach", reach >= 0 && `The log reaches back to ${timeText(reach)}`);
  show("changes", table("changes", rows, (row) => rows.indexOf(row), [
    ["Time", "", (row) => timeText(row.time)],
    ["Kind", "wide", (row) => badge(row.kind)],
    ["Change", "reason", (row) => foreign(row.text)],
    ...(showsAuthors ? [["By", "fold", authorOf]] : []),
  ]), rows.length === 0 && aside("No change matches."));
  const older = () => load(rows.at(-1).offset);
  show("more", h("span", {}, `${counted(rows.length, "change")}, the newest first.`),
    hasOlder && h("button", { onclick: older }, "Older"));
}

// Without `before` it replaces the rows. Only the last request counts.
async function load(before) {
  const request = ++requests;
  show("more", h("span", {}, "Reading…"));
  const page = await requestJson("history.json", { ...filters(), before: before ?? "" }, GIVE_UP_AFTER_MS)
    .catch(({ message }) => ({ failure: message }));
  if (request !== requests) return;
  show("notes", note(page.failure));
  if (before === undefined) rows = [];
  if (page.failure) return [show("more"), rows.length === 0 && show("changes")];
  rows.push(...page.rows);
  showPage(page);
}

function restart() {
  const chosen = filters();
  history.replaceState(null, "", Object.assign(new URL(location.href), { hash: new URLSearchParams(chosen) }));
  document.title = `History${chosen.topic ? ` of ${chosen.topic}` : ""} · Castellan`;
  show("topic", chosen.topic && foreign(chosen.topic));
  load();
}

function readAddress() {
  const link = new URLSearchParams(location.hash.slice(1));
  for (const [name, control] of Object.entries(controls)) control.value = link.get(name) ?? "";
  if (/^\d{1,14}$/.test(link.get("until"))) controls.until.value = timeText(Number(link.get("until")));
  restart();
}

let typing;
for (const control of Object.values(controls)) {
  control.oninput = () => {
    clearTimeout(typing);
    typing = setTimeout(restart, control === controls.kind ? 0 : TYPING_PAUSE_MS);
  };
}
document.getElementById("refresh").onclick = restart;
window.onhashchange = readAddress;
readAddress();
