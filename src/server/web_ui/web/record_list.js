// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The records that one view has loaded, and the cursors at both of their ends. For each partition, the list has every
// matching record between those cursors. The node keeps nothing between requests (records/record_query.h).

import { request } from "./elements.js";

const MAX_ROWS = 500;
const GIVE_UP_AFTER_MS = 10000;

const cursorText = (cursor) => [...cursor].map(([partition, offset]) => `${partition}:${offset}`).join(",");

// Throws an Error whose message is for the viewer.
export async function requestJson(path, parameters, timeoutMs = GIVE_UP_AFTER_MS) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== ""));
  const silence = () => {
    throw new Error("The node that serves this page does not respond.");
  };
  const response = await request(path, query, timeoutMs).catch(silence);
  if (!response.ok) throw new Error((await response.text().catch(silence)).slice(0, 400));
  return response.json().catch(silence);
}

export class RecordList {
  rows = [];
  notes = [];
  examined = 0;
  hasMore = false;
  isLoaded = false;
  hasSkipped = false; // More records have arrived than one response holds, so it has replaced the list.
  #query;
  #topicId;
  #firstPartition = 0; // The node reads a limited number of partitions at a time.
  #laterPartition = null; // the first of those that follow them
  #isWindowOver = false;
  #next = new Map(); // where loadMore continues
  #newest = new Map(); // where loadNewer continues

  constructor(query) {
    this.#query = query;
  }

  get isBackward() {
    return this.#query.from === "end";
  }

  async loadMore() {
    if (this.#isWindowOver && this.#laterPartition) {
      this.#firstPartition = this.#laterPartition;
      this.#next.clear();
    }
    const page = await this.#request({ cursor: cursorText(this.#next), first_partition: this.#firstPartition });
    if (this.#isOfAnotherTopic(page)) return this.loadMore();
    this.#append(page);
    if (page.rows.length === 0 && this.#isWindowOver && this.#laterPartition) return this.loadMore();
    for (const row of this.rows.splice(0, this.rows.length - MAX_ROWS)) {
      this.#newest.set(row.partition, row.offset);
    }
  }

  // Only for a list that is read from the end.
  async loadNewer() {
    const isInWindow = ([partition]) => partition >= this.#firstPartition;
    const after = cursorText([...this.#newest].filter(isInWindow));
    const page = await this.#request({ after, first_partition: this.#firstPartition });
    if (this.#isOfAnotherTopic(page)) return this.loadMore();
    const read = page.partitions.filter((one) => !one.has_failed || one.next < one.end);
    const continues = ({ partition, has_more, end }) => !has_more && end >= this.#newest.get(partition);
    const isKnown = ({ partition }) => this.#newest.has(partition);
    if (!read.filter(isKnown).every(continues)) {
      this.#clear();
      this.#append(page);
      this.hasSkipped = true;
      return;
    }
    page.rows = this.#withoutOldRows(page.rows, read.filter((one) => !isKnown(one)));
    for (const { partition, end } of read) this.#newest.set(partition, end);
    this.examined += page.examined;
    this.rows.unshift(...page.rows);
    for (const row of this.rows.splice(MAX_ROWS).reverse()) {
      this.#next.set(row.partition, row.last_offset + 1);
      this.hasMore = true;
    }
    this.#applyMarkers();
  }

  // A partition that is new to the list may have old records. They are left to loadMore.
  #withoutOldRows(rows, newPartitions) {
    const newest = BigInt(this.rows[0]?.timestamp ?? 0);
    for (const { partition, start, end } of newPartitions) {
      rows = rows.filter((row) => row.partition !== partition || BigInt(row.timestamp) >= newest);
      const next = rows.findLast((row) => row.partition === partition)?.offset ?? end;
      this.#next.set(partition, next);
      this.hasMore ||= next > start;
    }
    return rows;
  }

  // The row with the larger limits.
  async loadWhole({ partition, offset }) {
    const { topic } = this.#query;
    const page = await requestJson("records.json", { topic, partition, from: "offset", at: offset, whole: true });
    const [row] = page.rows;
    if (row?.offset === offset && row.kind === "record" && page.topic_id === this.#topicId) return row;
    throw new Error(page.notes[0] ?? "The log no longer has this record.");
  }

  async #request(cursors) {
    const page = await requestJson("records.json", { ...this.#query, ...cursors });
    this.notes = page.notes;
    return page;
  }

  // The cursors mean nothing after a topic was deleted and created again.
  #isOfAnotherTopic(page) {
    const isOther = this.isLoaded && page.topic_id !== this.#topicId;
    if (isOther) {
      this.#clear();
      [this.#firstPartition, this.#laterPartition] = [0, null];
    }
    return isOther;
  }

  #clear() {
    Object.assign(this, { rows: [], examined: 0, isLoaded: false });
    this.#next.clear();
    this.#newest.clear();
  }

  #append(page) {
    this.#topicId = page.topic_id;
    this.isLoaded = true;
    this.examined += page.examined;
    this.rows.push(...page.rows);
    for (const { partition, next, end } of page.partitions) {
      this.#next.set(partition, next);
      if (!this.#newest.has(partition)) this.#newest.set(partition, end);
    }
    const isUnfinished = ({ start, next, end }) => (this.isBackward ? next > start : next < end);
    this.#isWindowOver = !page.partitions.some((one) => isUnfinished(one) && !one.has_failed);
    this.#laterPartition = page.later_partition;
    this.hasMore = !page.complete || page.partitions.some(isUnfinished) || Boolean(page.later_partition);
    this.#applyMarkers();
  }

  // A marker decides the earlier records of its producer.
  #applyMarkers() {
    const outcomes = new Map();
    for (const row of this.isBackward ? this.rows : [...this.rows].reverse()) {
      const producer = `${row.partition} ${row.producer_id}`;
      if (row.kind === "commit" || row.kind === "abort") {
        outcomes.set(producer, row.kind === "commit" ? "committed" : "aborted");
      } else if (row.transaction === "undecided" && outcomes.has(producer)) {
        Object.assign(row, { transaction: outcomes.get(producer), description: null });
      }
    }
  }
}
