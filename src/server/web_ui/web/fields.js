// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Shows the bytes of a key, a value or a header in the format that formats.js chooses. A field is null or
// { size, base64 }, and its base64 may hold only the first bytes. The result is always made of text nodes.

import { bytesOf, decodeUtf8, hexOf } from "./binary.js";
import { h, spelled } from "./elements.js";
import { readingOf } from "./formats.js";

// These bound the elements of one field. The rest of its text has no colours or marks.
const MAX_TOKENS = 4000;
const MAX_MARKS = 200;
const MAX_INDENT = 16;

const INVISIBLE = /(?!\r\n)[^\P{Cc}\t\n]|[\p{Bidi_Control}\u200b\ufeff\u2028\u2029]/gu;
const JSON_TOKEN = /"[^"\\]*(?:\\.?[^"\\]*)*"?|[{}[\],:]|[^\s{}[\],:"]+/g;

// The node's search ignores the case of ASCII letters only.
const folded = (text) => text.replace(/[a-z]+/g, (letters) => letters.toUpperCase());

function marked(text, search) {
  const visible = (part) => part.replace(INVISIBLE, spelled);
  const [haystack, needle] = search ? [folded(text), folded(search)] : [];
  const parts = [];
  let at = 0;
  for (let found; needle && parts.length < MAX_MARKS && (found = haystack.indexOf(needle, at)) >= 0;) {
    parts.push([visible(text.slice(at, found)), h("mark", {}, visible(text.slice(found, found + needle.length)))]);
    at = found + needle.length;
  }
  return [parts, visible(text.slice(at))];
}

// JSON.stringify would round large numbers and drop repeated names, so this only changes the white space.
function spaced(tokens, isBlock) {
  let depth = 0;
  const lineBreak = () => (isBlock ? `\n${"  ".repeat(Math.max(0, Math.min(depth, MAX_INDENT)))}` : "");
  const opens = (token) => token === "{" || token === "[";
  const closes = (token) => token === "}" || token === "]";
  return tokens.map((token, at) => {
    if (opens(token)) return closes(tokens[at + 1]) ? token : (depth++, token + lineBreak());
    if (closes(token)) return opens(tokens[at - 1]) ? token : (depth--, lineBreak() + token);
    if (token === ",") return `,${lineBreak() || " "}`;
    return token === ":" ? ": " : token;
  });
}

// Many writers escape each character outside ASCII. The escapes of ASCII stay, because they may be needed.
const withoutEscapes = (token) => token.replace(/\\(?:u(?!00[0-7])([\da-f]{4})|.)/gi,
  (escape, code) => (code ? String.fromCharCode(parseInt(code, 16)) : escape));

function jsonOf(text, search, isBlock) {
  const tokens = (text.match(JSON_TOKEN) ?? []).map(withoutEscapes);
  const parts = spaced(tokens, isBlock);
  const coloured = parts.slice(0, MAX_TOKENS).map((part, at) => {
    if (/^[{}[\],:]/.test(tokens[at])) return part;
    const kind = tokens[at + 1] === ":" ? "name" : part[0] === '"' ? "string" : "literal";
    return h("span", { class: `json-${kind}` }, marked(part, search));
  });
  return [coloured, marked(parts.slice(MAX_TOKENS).join(""), search)];
}

// Hex in which each run of printable ASCII is text.
function hexWithText(data, search) {
  const parts = String.fromCharCode(...data).split(/([ -~]{4,})/);
  return parts.map((part, place) => {
    if (place % 2) return h("span", { class: "readable" }, marked(part, search));
    const hex = hexOf(Array.from(part, (character) => character.charCodeAt(0)));
    return hex && `${place > 0 ? " " : ""}${hex}${place < parts.length - 1 ? " " : ""}`;
  });
}

function hexDump(data) {
  const width = matchMedia("(max-width: 52rem)").matches ? 8 : 16;
  const lines = [];
  for (let at = 0; at < data.length; at += width) {
    const line = data.subarray(at, at + width);
    const text = String.fromCharCode(...line.map((byte) => (byte >= 0x20 && byte < 0x7f ? byte : 0x2e)));
    lines.push(`${at.toString(16).padStart(5, "0")}  ${hexOf(line).padEnd(3 * width)} ${text}`);
  }
  return lines.join("\n");
}

// Returns the reading (formats.js), the contents of an element, and whether the field has more than is shown.
// `limit` counts bytes, or the characters of a decoded text.
export function describe(field, { format: wanted, search, schemas }, { limit, isBlock }) {
  if (!field?.size) return { contents: h("span", { class: "null" }, field ? "empty" : "null") };
  const known = bytesOf(field);
  const reading = readingOf(known, field.size, wanted, schemas);
  const hasMore = (reading.text ?? known).length > limit;
  const isTruncated = hasMore || known.length < field.size;
  const data = known.subarray(0, limit);
  const text = reading.text?.slice(0, limit) ?? decodeUtf8(data, isTruncated, false);
  const inlineHex = () =>
    h("span", { class: "bytes", title: "Hex" }, wanted === "hex" ? hexOf(data) : hexWithText(data, search));
  const draw = {
    hex: () => (isBlock ? hexDump(data) : inlineHex()),
    number: () => (isBlock ? hexDump(data) : h("span", { class: "json-literal", title: hexOf(data) }, text)),
    text: () => marked(isBlock ? text : text.replace(/\r?\n/g, "↵"), search),
  }[reading.format] ?? (() => jsonOf(text, search, isBlock));
  return { ...reading, isTruncated, hasMore, contents: [draw(), isTruncated && "…"] };
}
