// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The page of one topic: its records (records.json), and its figures and groups (topic.json). The fragment of the
// address holds the view, so a view can be shared as a link.

import { aside, bytes, counted, foreign, groupLag, groupState, h, note, number, pagedTable, present, rate, show }
  from "./elements.js";
import { RecordList, requestJson } from "./record_list.js";
import { columnTitles, localTime, rowOf } from "./record_row.js";
import { Schemas } from "./schemas.js";

const LIVE_PERIOD_MS = 700;
const TOPIC_PERIOD_MS = 1000;
const TYPING_PAUSE_MS = 250;
const SEARCH_LIMIT = "The search reads the stored bytes. In Avro and Protobuf it finds the text of strings, but no " +
  "field names, numbers or enum symbols.";

const controls = Object.fromEntries([...document.querySelectorAll("input, select")].map((one) => [one.name, one]));
const liveButton = document.getElementById("live");
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

const schemas = new Schemas(redrawRecords);

let view;
let list;
let loading; // the request in flight
let failure = "";
let firstGroup = 0;

// The view

// Anyone can write a link, so what the node would refuse is dropped.
function viewOf(link) {
  const matching = (name, pattern) => (pattern.test(link.get(name) ?? "") ? link.get(name) : "");
  const from = matching("from", /^(start|offset|time)$/) || "end";
  return {
    topic: (link.get("topic") ?? "").trim().slice(0, 249),
    from,
    offset: from === "offset" ? matching("offset", /^\d{1,18}$/) : "",
    time: from === "time" ? matching("time", /^\d{1,14}$/) : "",
    partition: matching("partition", /^\d{1,9}$/),
    format: matching("format", /^(text|json|protobuf|number|hex)$/) || "auto",
    search: (link.get("search") ?? "").slice(0, 200),
    open: matching("open", /^\d{1,9}:\d{1,15}$/),
    live: from === "end" ? matching("live", /^on$/) : "",
  };
}

function changeView(changes) {
  view = viewOf(new URLSearchParams({ ...view, ...changes }));
  const defaults = { from: "end", format: "auto" };
  const hash = new URLSearchParams(Object.entries(view).filter(([name, value]) => value && value !== defaults[name]));
  history.replaceState(null, "", Object.assign(new URL(location.href), { hash }));
  for (const name of ["offset", "time"]) controls[name].parentNode.hidden = view.from !== name;
  liveButton.ariaPressed = Boolean(view.live);
}

function readAddress() {
  changeView((view = viewOf(new URLSearchParams(location.hash.slice(1)))));
  for (const [name, control] of Object.entries(controls)) {
    control.value = name === "time" && view.time ? localTime(new Date(Number(view.time))).slice(0, 19) : view[name];
  }
  document.title = `${view.topic} · Castellan`;
  document.getElementById("history").href = `history#${new URLSearchParams({ topic: view.topic })}`;
  show("topic", foreign(view.topic));
  restart();
}

// The records

function statusText() {
  if (!list.isLoaded) return failure ? "" : "Reading…";
  const count = list.rows.filter(({ kind }) => kind === "record").length;
  const found = view.search
    ? `${counted(count, "matching record")} among ${number(list.examined)} searched.`
    : `${counted(count, "record")}.`;
  if (list.hasMore) return found;
  return `${found} This is the ${list.isBackward ? "start" : "end"} of the ${view.partition ? "partition" : "topic"}.`;
}

function showRecords() {
  const rows = list.rows.map((row) => (row.description ??= rowOf(row, { ...view, search: view.search.trim(), schemas }, actions)));
  const further = view.search ? "Search further" : list.isBackward ? "Older" : "Newer";
  const label = !list.isLoaded ? failure && "Try again" : list.hasMore ? further : !list.isBackward && "Check for more";
  const onclick = () => {
    changeView({ live: "" });
    load("loadMore");
  };
  const skip = list.hasSkipped && "More records have arrived than one step shows. The button Older shows those between.";
  const ignored = controls.partition.value !== view.partition && "A partition is a whole number from 0 on. All are shown.";
  show("notes", [failure, ignored, skip, ...list.notes].map(note));
  const hasNoMatch = view.search && list.isLoaded && rows.length === 0;
  show("records", rows.length > 0 && [columnTitles, h("ol", {}, rows)], hasNoMatch && aside(SEARCH_LIMIT));
  show("more", h("span", {}, statusText()), label && h("button", { onclick }, label));
}

function redrawRecords() {
  for (const row of list.rows) row.description = null;
  showRecords();
}

function changeRow(row, changes) {
  Object.assign(row, changes, { description: null });
  showRecords();
}

const actions = {
  showAll: (row) => changeRow(row, { showsAll: true }),
  async toggle(row) {
    changeView({ open: row.isOpen ? "" : `${row.partition}:${row.offset}` });
    changeRow(row, { isOpen: !row.isOpen, whole: null, failure: "", showsAll: false });
    if (!row.isOpen) return;
    const changes = await list.loadWhole(row).then((whole) => ({ whole }), ({ message }) => ({ failure: message }));
    if (row.isOpen) changeRow(row, changes);
  },
};

// One request is in flight at a time, so typing never fills the queue of the node.
async function load(method) {
  const wanted = list;
  while (loading) await loading;
  if (wanted !== list) return;
  loading = wanted[method]().then(() => "", ({ message }) => message);
  const outcome = await loading;
  loading = null;
  if (wanted !== list) return;
  failure = outcome;
  showRecords();
}

// Opens the record that the address names. If the list does not have it, it is put first.
async function openLinkedRow(wanted) {
  const [partition, offset] = view.open.split(":").map(Number);
  let row = wanted.rows.find((one) => one.partition === partition && one.offset === offset);
  if (!row) {
    row = await wanted.loadWhole({ partition, offset }).catch(({ message }) => void (failure = message));
    if (row) wanted.rows.unshift(row);
  }
  if (wanted === list) await (row ? actions.toggle(row) : showRecords());
}

async function restart() {
  const { topic, from, partition, search } = view;
  const wanted = new RecordList({ topic, from, partition, search: search.trim(), at: view.offset || view.time });
  list = wanted;
  failure = "";
  showRecords();
  await load("loadMore");
  if (view.open && wanted === list && wanted.isLoaded) await openLinkedRow(wanted);
}

async function followLive() {
  for (; ; await pause(LIVE_PERIOD_MS)) {
    // New rows would move an open one away.
    const isPaused = document.hidden || list.rows.some((row) => row.isOpen);
    if (view.live && !isPaused && !loading) await load(list.isLoaded ? "loadNewer" : "loadMore");
  }
}

// The figures and the groups

const paged = pagedTable((_, row) => (firstGroup = row ?? firstGroup));

function showTopic({ partitions, records, bytes: size, rate: perSecond, complete, groups, has_authorizer: hasAuthorizer }) {
  const least = complete ? "" : "≥ ";
  show("figures", present([
    counted(partitions, "partition"),
    records >= 0 && least + counted(records, "record"),
    size >= 0 && least + bytes(size),
    perSecond >= 0 && `${least}${rate(perSecond)} records/s`,
  ]).join(" · "));
  controls.partition.max = partitions - 1;
  if (!groups) return show("groups", aside("Asking the coordinators…"));
  const nameOf = (group) => [
    h("a", { href: `./#${new URLSearchParams({ groups: [...group.name].slice(0, 60).join(""), open: group.key })}` },
      foreign(group.name)),
    h("small", {}, groupState(group), counted(group.members, "member")),
  ];
  show("groups",
    groups.notes.map(note),
    paged("groups", groups, (group) => group.key, [["Group", "name", nameOf], ["Lag", "number", groupLag]]),
    hasAuthorizer ? aside("Groups that you may not describe are hidden.")
      : !groups.count && aside("No group has an offset or an assignment in this topic."));
}

async function followTopic() {
  for (; ; await pause(TOPIC_PERIOD_MS)) {
    if (document.hidden) continue;
    await requestJson("topic.json", { topic: view.topic, "from.groups": firstGroup }).then(showTopic, ({ message }) => {
      show("figures");
      show("groups", note(message));
    });
  }
}

// The controls

let typing;
for (const [name, control] of Object.entries(controls)) {
  control.oninput = () => {
    const { offset, time } = controls;
    if (control.value === "time" && !time.value) time.value = localTime(new Date(Date.now() - 3600000)).slice(0, 19);
    changeView({ [name]: control.value, offset: offset.value, time: Math.max(0, new Date(time.value).getTime()) });
    if (name === "format") return redrawRecords();
    changeView({ open: "" });
    clearTimeout(typing);
    if (name === "from") restart();
    else typing = setTimeout(restart, TYPING_PAUSE_MS);
  };
}
liveButton.onclick = () => {
  controls.from.value = "end";
  changeView({ from: "end", live: view.live ? "" : "on" });
  if (!list.isBackward) restart();
};
window.onhashchange = readAddress;
readAddress();
followLive();
followTopic();
