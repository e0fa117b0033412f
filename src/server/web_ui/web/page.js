// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The page of the cluster. It requests state.json (server/web_ui/state.cc) repeatedly and shows it.

import {
  ago, aside, badge, bytes, counted, foreign, groupLag, groupState, h, nodeId, note, number, pagedTable, percent,
  present, rate, request, show, table,
} from "./elements.js";

const PERIOD_MS = 400;
const STALE_AFTER_MS = 1200;
const GIVE_UP_AFTER_MS = 8000;
const MAX_OPEN = 10; // Query::max_open
const MAX_PAGED = 40;

// The view, which is also the fragment of the page's address and the query of state.json

const filters = document.querySelectorAll("input, select");
const view = { open: [], from: new Map(), paused: false, fromLink: false };

const viewAsQuery = () => new URLSearchParams([
  ...[...filters].map(({ name, value }) => [name, value.trim()]).filter(([, value]) => value),
  ...view.open.map((key) => ["open", key]),
  ...[...view.from].filter(([, row]) => row > 0).slice(-MAX_PAGED).map(([key, row]) => [`from.${key}`, row]),
]);

// Anyone can write a link, so what the node would refuse is dropped.
function readAddress() {
  const link = new URLSearchParams(location.hash.slice(1));
  const isKey = (key) => /^[\w.-]{1,40}$/.test(key);
  for (const filter of filters) filter.value = (link.get(filter.name) ?? "").slice(0, 250);
  for (const filter of filters) if (filter.selectedIndex < 0) filter.selectedIndex = 0;
  view.open = link.getAll("open").filter(isKey).slice(-MAX_OPEN);
  view.from = new Map([...link]
    .filter(([name, row]) => name.startsWith("from.") && isKey(name) && /^\d{1,9}$/.test(row))
    .map(([name, row]) => [name.slice("from.".length), Number(row)]));
  view.fromLink = view.open.length > 0;
}

function writeAddress() {
  const address = Object.assign(new URL(location.href), { hash: viewAsQuery() });
  if (address.href !== location.href) history.replaceState(null, "", address);
}

const paged = pagedTable((key, row) => {
  if (row !== undefined) view.from.set(key, row);
  setPaused(false);
});

function opener({ key, name, details }) {
  const onclick = () => {
    const others = view.open.filter((open) => open !== key);
    view.open = details ? others : [...others, key].slice(-MAX_OPEN);
    for (const list of [key, `${key}.members`, `${key}.settings`]) view.from.delete(list);
    view.fromLink = false;
    setPaused(false);
  };
  return h("button", { class: "opener", "aria-expanded": Boolean(details), onclick }, foreign(name));
}

// The sections

const NODE_TONES = { up: "good", stopping: "warn", fenced: "bad", silent: "bad", unreachable: "bad", down: "bad" };
const TROUBLES = [
  ["offline", "offline", "bad"],
  ["under_min_isr", "below min ISR", "bad"],
  ["under_replicated", "under-replicated", "warn"],
  ["reassigning", "reassigning", ""],
];
const isUnasked = ({ state }) => state === "unknown";
const isLost = (node) => NODE_TONES[node.state] === "bad";
// A node with a new disk responds, but the voter of its id does not fetch.
const isSilentVoter = ({ voter, metadata }) =>
  voter && Boolean(metadata) && (metadata.fetched_ms_ago < 0 || metadata.fetched_ms_ago > 10000);
const troublesIn = (trouble) => TROUBLES.filter(([kind]) => trouble[kind]);

// The effects of metadata/diagnosis/diagnosis.h: the label, the tone, and the banner's sentence for a count.
// The banner takes the effects without a sentence from TROUBLES.
const directories = (count) => `${number(count)} log ${count === 1 ? "directory is" : "directories are"}`;
const EFFECTS = {
  no_quorum_leader: ["no quorum leader", "bad"],
  no_leader: ["offline", "bad"],
  refuses_writes: ["refusing writes", "bad", (count) => `${counted(count, "partition")} refusing writes.`],
  under_min_isr: ["below min ISR", "bad"],
  missing_listener: ["missing listener", "bad", (count) => `${counted(count, "broker")} missing a listener.`],
  directory_offline: ["directory offline", "bad", (count) => `${directories(count)} offline.`],
  directory_full: ["disk full", "bad", (count) => `${directories(count)} full.`],
  creation_blocked: ["cordoned", "bad", () => "Cordons block the creation of topics."],
  under_replicated: ["under-replicated", "warn"],
  reassignment_blocked: ["reassignment stalled", "warn", (count) => `${counted(count, "reassignment")} stalled.`],
  directory_filling: ["disk nearly full", "warn", (count) => `${directories(count)} nearly full.`],
  cordoned: ["cordoned", "warn", () => "Some brokers are cordoned."],
  reassigning: ["reassigning", ""],
};
// These do not contradict "all partitions in sync".
const MINOR_EFFECTS = ["directory_filling", "cordoned"];

function showVerdict({ nodes, quorum, topics, doubts, problems, storage, is_broker }) {
  const lost = nodes.filter(isLost);
  const troubles = troublesIn(topics.trouble).filter(([, , tone]) => tone);
  const effects = Object.keys(EFFECTS).filter((effect) => problems.counts[effect] && EFFECTS[effect][2]);
  const sentences = (minor) => effects.filter((effect) => MINOR_EFFECTS.includes(effect) === minor)
    .map((effect) => EFFECTS[effect][2](problems.counts[effect]));
  const findings = present([
    quorum.leader < 0 ? "The quorum has no leader." : doubts.length > 0 && "The metadata stands still.",
    lost.length > 3 ? `${lost.length} nodes do not serve.` : lost.map(({ id, state }) => `Node ${id} is ${state}.`),
    nodes.filter((node) => isSilentVoter(node) && !isLost(node)).map(({ id }) => `Voter ${id} does not fetch.`),
    troubles.map(([kind, words]) => `${counted(topics.trouble[kind], "partition")} ${words}.`),
    // A replica that a reassignment has added can make up the number while another is missing.
    !troubles.length && problems.counts.under_replicated && "Some replicas are outside the ISR.",
    sentences(false),
  ]);
  const grave = doubts.length > 0 || troubles.some(([, , tone]) => tone === "bad") ||
    effects.some((effect) => EFFECTS[effect][1] === "bad");
  const allUp = nodes.every(({ state }) => state === "up");
  const calm = allUp ? "All nodes are up and all partitions in sync." : "All partitions are in sync.";
  // A full disk would not show, so the banner is not green.
  const knowsDisks = is_broker && storage?.count > 0;
  const text = present([
    findings.length ? findings : calm,
    sentences(true),
    !findings.length && !knowsDisks && "The brokers' disks are not known here.",
  ]).join(" ");
  const tone = grave ? "bad" : findings.length || effects.length ? "warn" : knowsDisks ? "good" : "";
  show("verdict", h("p", { class: tone }, text));
  document.title = findings.length ? `⚠ ${findings[0]} Castellan` : "Castellan";
}

function showProblems({ problems }) {
  document.getElementById("problems").parentNode.hidden = !problems.count;
  show("problems", paged("problems", problems, (row) => problems.rows.indexOf(row), [
    ["Problem", "", ({ effect }) => badge(...EFFECTS[effect].slice(0, 2))],
    ["Reason", "reason", ({ cause, partitions }) =>
      [foreign(cause), partitions && h("small", {}, foreign(partitions))]],
    ["What to do", "fold", ({ remedy }) => foreign(remedy)],
  ]));
}

function showSummary({ nodes, topics, groups, doubts }) {
  const figure = (title, text, tone) => h("div", {}, h("dt", {}, title), h("dd", { class: tone || "" }, text));
  const expected = nodes.filter(({ state }) => state !== "gone").length;
  const up = nodes.filter(({ state }) => state === "up").length;
  const { offline, under_replicated } = topics.trouble;
  show("summary",
    doubts.map((doubt) => note(`Leaders and replicas may be outdated: ${doubt}.`)),
    h("dl", { key: "figures" },
      figure("Nodes up", `${nodes.some(isUnasked) ? "…" : up} of ${expected}`, nodes.some(isLost) && "bad"),
      figure("Topics", number(topics.total)),
      figure("Partitions", number(topics.partitions)),
      figure("Under-replicated", number(under_replicated), under_replicated && "warn"),
      figure("Offline", number(offline), offline && "bad"),
      figure("Groups", number(groups?.total))));
}

function showNodes({ nodes }) {
  const small = (text) => text && h("small", {}, foreign(text));
  show("nodes", table("nodes", [...nodes].sort((a, b) => isLost(b) - isLost(a)), (node) => node.id, [
    ["Node", "", (node) => [`${node.id}`, h("small", {}, node.roles.join(", "))]],
    ["State", "", (node) => badge(node.state, NODE_TONES[node.state])],
    ["Listeners", "listeners", ({ addresses, rack, why }) =>
      [foreign(addresses.join(", ")), small(rack && `rack ${rack}`), small(why)]],
    ["Leads", "number wide", (node) => number(node.leaders)],
    ["Replicas", "number wide", (node) => number(node.replicas)],
  ]));
}

function showQuorum({ nodes, quorum }) {
  const members = nodes.filter((node) => node.voter || node.metadata).sort((a, b) => b.voter - a.voter);
  const role = (node) => (node.id === quorum.leader ? "leader" : node.voter ? "voter" : "observer");
  show("epoch", `epoch ${quorum.epoch} · high watermark ${number(quorum.high_watermark)}`);
  show("quorum", note(quorum.note), table("quorum", members, (node) => node.id, [
    ["Node", "", (node) => `${node.id}`],
    ["Role", "", (node) =>
      badge(role(node), isLost(node) || isSilentVoter(node) ? "bad" : node.id === quorum.leader ? "good" : "")],
    ["Log end", "number wide", (node) => number(node.metadata?.end)],
    ["Lag", "number", (node) => number(node.metadata?.lag)],
    ["Fetched", "number", (node) => ago(node.metadata?.fetched_ms_ago)],
  ]));
}

function showTopics({ topics, nodes, shows_records, is_broker, quorum, doubts }) {
  const lost = new Map(nodes.filter(isLost).map(({ id, state }) => [id, state]));
  const health = (trouble, refusing, prefix) => {
    const badges = troublesIn(trouble).map(([kind, words, tone]) => badge(prefix(trouble[kind]) + words, tone));
    if (refusing) badges.push(badge(`${prefix(refusing)}refusing writes`, "bad"));
    // Without a quorum leader, the metadata still lists dead replicas as leaders and as in sync.
    const isOutdated = quorum.leader < 0 || doubts.length > 0;
    return badges.length ? badges : isOutdated ? badge("unknown", "warn") : badge("in sync", "good");
  };
  const historyLink = (text, filters) =>
    h("a", { href: `history#${new URLSearchParams(filters)}`, title: "Show its history" }, text);
  const partitions = (topic) => paged("partitions", topic.details, (row) => row.partition, [
    ["Partition", "", ({ partition }) => historyLink(`${partition}`, { topic: topic.name, partition })],
    ["Leader", "", ({ leader }) => (lost.has(leader) ? badge(`${leader} ${lost.get(leader)}`, "bad") : nodeId(leader))],
    ["Replicas", "", (row) => row.replicas.join(", ")],
    ["In sync", "", (row) =>
      h("span", { class: troublesIn(row.trouble)[0]?.[2] }, row.isr.join(", ") || "none")],
    ["State", "wide", ({ trouble, reasons }) => [
      health(trouble, reasons.some(({ effect }) => effect === "refuses_writes"), () => ""),
      reasons.map(({ cause }) => h("small", {}, foreign(cause))),
    ]],
    ["Start offset", "number fold", (row) => number(row.start)],
    ...(topic.tiered ? [["Local start", "number fold", (row) => number(row.local_start)]] : []),
    ["End offset", "number fold", (row) => number(row.end)],
    ["Size", "number fold", (row) => bytes(row.bytes)],
    ["Records/s", "number fold", (row) => rate(row.rate)],
  ]);
  const details = (topic) => [
    partitions(topic),
    h("p", { class: "aside" }, historyLink("History of this topic", { topic: topic.name })),
    topic.bytes >= 0 && aside(`All replicas together take ${bytes(topic.bytes_of_all_replicas)}.`),
    topic.tiered && aside("The topic is tiered. Records before the local start are in the object store, and have no size here."),
    topic.settings && paged("settings", topic.settings, (row) => row.name, [
      ["Setting", "name", (row) => foreign(row.name)],
      ["Value", "", (row) => foreign(row.value)],
    ]),
    topic.settings?.count === 0 && aside("All settings have the broker's defaults."),
    !topic.settings && aside("You need DescribeConfigs on the topic to see its settings."),
    is_broker && !shows_records && aside("To read records here, set castellan.http.page.records.enable=true."),
  ];
  const recordsLink = ({ name }) =>
    h("a", { href: `records#${new URLSearchParams({ topic: name })}`, "aria-label": `Read ${name}` }, "Read");
  const sum = (topic, value, format) => `${topic.complete || value < 0 ? "" : "≥ "}${format(value)}`;
  show("topics",
    paged("topics", topics, (topic) => topic.key, [
      ["Topic", "name", opener],
      ["State", "", (topic) => health(topic.trouble, topic.refusing, (count) => `${number(count)} `)],
      ["Partitions", "number wide", (topic) => number(topic.partitions)],
      ["Replicas", "number wide", (topic) => number(topic.replication_factor)],
      ["Min ISR", "number wide", (topic) => number(topic.min_isr)],
      ["Size", "number fold", (topic) => sum(topic, topic.bytes, bytes)],
      ["Records", "number fold", (topic) => sum(topic, topic.records, number)],
      ["Records/s", "number fold", (topic) => sum(topic, topic.rate, rate)],
      ...(shows_records ? [["Data", "number", recordsLink]] : []),
    ], details),
    !topics.count && aside(topics.total ? "No topic matches the filter." : "No topics."));
}

// Each figure has its distance from the mean of the brokers that accept replicas.
function showSpread({ nodes, balance_mode }) {
  const brokers = nodes.filter(({ roles }) => roles.includes("broker"));
  const column = (title, field, format) => {
    const compared = brokers.filter((node) => !node.cordoned && node[field] >= 0);
    const mean = compared.reduce((sum, node) => sum + node[field], 0) / compared.length;
    const distance = (node) => {
      const share = Math.round(100 * (node[field] / mean - 1));
      return compared.includes(node) && mean > 0 && h("small", {}, `${share > 0 ? "+" : ""}${share} %`);
    };
    return [title, "number", (node) => [format(node[field]), distance(node)]];
  };
  document.getElementById("spread").parentNode.hidden = brokers.length < 2;
  show("balance-mode", `balancer: ${balance_mode}`);
  show("spread", table("spread", brokers, (node) => node.id, [
    ["Broker", "", ({ id, cordoned }) => [`${id} `, cordoned && badge("cordoned", "warn")]],
    column("Leads", "leaders", number),
    column("Replicas", "replicas", number),
    column("Size", "bytes", bytes),
  ]));
}

function showReassignments({ reassignments }) {
  const progress = ({ copied_bytes: copied, bytes: all }) => {
    if (copied < 0 || all < 0) return "–";
    const share = all ? Math.min(1, copied / all) : 1;
    return [h("progress", { value: share, "aria-label": "Copied" }), percent(share)];
  };
  document.getElementById("reassignments").parentNode.hidden = !reassignments.count;
  show("reassignments",
    paged("reassignments", reassignments, (row) => `${row.partition} ${row.from} ${row.directory} ${row.topic}`, [
      ["Topic", "name", (row) => foreign(row.topic)],
      ["Partition", "number", (row) => `${row.partition}`],
      ["From", "fold", (row) => row.from.join(", ")],
      ["To", "fold", ({ to, directory }) => foreign(present([to.join(", "), directory]).join(" "))],
      ["Size", "number fold", (row) => bytes(row.bytes)],
      ["Copied", "number", progress],
    ]));
}

function showDisks({ storage, is_broker }) {
  if (!is_broker) return show("disks", aside("This node is only a controller. A broker's page shows sizes and disks."));
  if (!storage) return show("disks", aside("Asking the brokers…"));
  const used = ({ online, total_bytes: total, free_bytes: free }) => {
    if (!online) return badge("offline", "bad");
    if (total <= 0 || free < 0) return "–";
    const value = 1 - free / total;
    return [h("meter", { value, low: 0.75, high: 0.9, optimum: 0, "aria-label": "Used" }), percent(value)];
  };
  show("disks",
    storage.notes.map(note),
    paged("disks", storage, (disk) => `${disk.broker} ${disk.path}`, [
      ["Broker", "", (disk) => `${disk.broker}`],
      ["Log directory", "name", (disk) => foreign(disk.path)],
      ["Logs", "number fold", (disk) => bytes(disk.online ? disk.log_bytes : -1)],
      ["Free", "number fold", (disk) => bytes(disk.free_bytes)],
      ["Capacity", "number fold", (disk) => bytes(disk.total_bytes)],
      ["Used", "number", used],
    ]),
    storage.age_ms > 3000 && aside(`Sizes and offsets were asked ${ago(storage.age_ms)}.`));
}

function ownerOf({ owner, owners }) {
  if (!owner) return "none";
  const others = owners > 1 && h("small", {}, `and ${counted(owners - 1, "other member")}`);
  return [foreign(owner.client_id), h("small", {}, foreign(owner.id)), others];
}

function groupDetails({ type, complete, details: { positions, members } }) {
  return [
    paged("offsets", positions, (row) => `${row.partition} ${row.topic}`, [
      ["Topic", "name", (row) => foreign(row.topic)],
      ["Partition", "number", (row) => `${row.partition}`],
      [type === "share" ? "Start offset" : "Committed", "number fold", (row) => number(row.offset)],
      ["Log end", "number fold", (row) => number(row.end)],
      ["Lag", "number", (row) => number(row.lag)],
      ["Owner", "name", ownerOf],
    ]),
    !positions.count && aside(complete ? "No offsets." : "Its offsets are not known."),
    positions.count && !complete &&
      aside("The lag omits partitions whose end is unknown, and those in which the group has not committed."),
    paged("members", members, (member) => member.id, [
      ["Member", "name", (member) => foreign(member.id)],
      ["Client", "", (member) => foreign(member.client_id)],
      ["Host", "", (member) => foreign(member.host)],
      ["Partitions", "fold", ({ assignment }) => (assignment ? foreign(assignment) : "none")],
    ]),
  ];
}

function showGroups({ groups, is_broker, has_authorizer }) {
  if (!is_broker) return show("groups", aside("This node is only a controller. A broker's page shows the groups."));
  if (!groups) return show("groups", aside("Asking the coordinators…"));
  show("groups",
    groups.notes.map(note),
    paged("groups", groups, (group) => group.key, [
      ["Group", "name", opener],
      ["State", "", groupState],
      ["Type", "wide", (group) => group.type],
      ["Coordinator", "number wide", (group) => nodeId(group.coordinator)],
      ["Members", "number wide", (group) => number(group.members)],
      ["Lag", "number", groupLag],
    ], groupDetails),
    !groups.count && aside(groups.total ? "No group matches the filter." : "No groups."),
    has_authorizer && aside("Only groups and offsets that this node's inter-broker principal may describe."),
    groups.age_ms > 3000 && aside(`Asked ${ago(groups.age_ms)}.`));
}

const SECTIONS = [
  showVerdict, showSummary, showProblems, showTopics, showGroups, showNodes, showQuorum, showSpread, showReassignments,
  showDisks,
];

// Asking

let timer;
let asking = false;
let askAgain = false;
let answeredAt;

function showStale() {
  const since = answeredAt ? ` What you see is from ${answeredAt.toLocaleTimeString()}.` : "";
  show("stale", h("p", {}, `The node that serves this page does not answer.${since}`));
  document.title = "⚠ No answer. Castellan";
}

async function fetchState() {
  const answer = await request("state.json", viewAsQuery(), GIVE_UP_AFTER_MS);
  return answer.ok ? answer.json() : null;
}

// One request at a time, and none from a tab that is hidden.
async function refresh() {
  clearTimeout(timer);
  askAgain = asking;
  if (asking || document.hidden) return;
  asking = true;
  const overdue = setTimeout(showStale, STALE_AFTER_MS);
  const state = await fetchState().catch(() => null);
  clearTimeout(overdue);
  asking = false;
  if (askAgain || !view.paused) timer = setTimeout(refresh, askAgain ? 0 : PERIOD_MS);
  if (!state) return showStale();
  answeredAt = new Date();
  show("stale");
  show("cluster", `cluster ${state.cluster_id} · metadata ${state.metadata_version} · seen from node ${state.node}`);
  for (const section of SECTIONS) section(state);
  const opened = view.fromLink && document.querySelector(".opener[aria-expanded=true]");
  if (!opened) return;
  opened.scrollIntoView({ block: "center" });
  view.fromLink = false;
}

function setPaused(paused) {
  view.paused = paused;
  writeAddress();
  show("pause", paused ? `Paused at ${new Date().toLocaleTimeString()}. Resume` : "Pause");
  refresh();
}

for (const filter of filters) {
  filter.oninput = () => {
    view.from.delete(filter.name === "sort" ? "topics" : filter.name);
    setPaused(false);
  };
}
document.getElementById("pause").onclick = () => setPaused(!view.paused);
document.onvisibilitychange = () => view.paused || refresh();
window.onhashchange = () => {
  readAddress();
  setPaused(false);
};
readAddress();
refresh();
