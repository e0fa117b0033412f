// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides how to read the bytes of a key, a value or a header. A reading is
//
//   { format, text, facts, schemaId }
//
// `format` is text, json, avro, protobuf, number or hex. `text` is set for a decoded format, and `facts` are phrases
// for the caption. Bytes that do not decode are read as hex, and a fact says why.

import { attempt, decodeUtf8, decodeWith, floatText, isOrdinaryFraction, viewOf } from "./binary.js";
import { protobufDecoder } from "./protobuf.js";

const HEADER_BYTES = 5; // a zero byte, and the id in a schema registry
const MAX_DECODED_BYTES = 1 << 20; // what the node sends of an open record
// An 8-byte number, such as a timestamp, also begins with a zero byte. A larger id counts only if it is known.
const MAX_ID_IN_8_BYTES = 65535;

// A field that is not JSON is never shown as JSON. Of a truncated field, only the beginning can be checked.
function textFormatOf(data, size, acceptsScalar) {
  const isTruncated = data.length < size;
  const text = attempt(() => decodeUtf8(data, isTruncated, true));
  if (text === undefined || /[\0-\x08\x0e-\x1a]/.test(text)) return null;
  const isContainer = /^\s*(\{\s*["}]|\[\s*[-\d"{[\]])/.test(text);
  if (isTruncated) return isContainer ? "json" : "text";
  return (isContainer || acceptsScalar) && attempt(() => JSON.parse(text)) !== undefined ? "json" : "text";
}

function decoded(format, decoder, data, size) {
  if (size > MAX_DECODED_BYTES) return { format: "hex", facts: ["too large to be decoded"] };
  try {
    return { format, text: decodeWith(decoder, data, size), facts: [] };
  } catch ({ message }) {
    return { format: "hex", facts: [`not decoded as ${format === "avro" ? "Avro" : "Protobuf"}: ${message}`] };
  }
}

function guessedProtobuf(data, size, hasIndexes) {
  const reading = decoded("protobuf", protobufDecoder({ hasIndexes }), data, size);
  return reading.format === "protobuf" && reading.text.length > "{}".length ? reading : null;
}

// As Kafka's serializers write numbers: big-endian and signed.
function numberReading(data) {
  const view = viewOf(data);
  if (data.length === 4) {
    const fraction = isOrdinaryFraction(view.getFloat32(0)) && `as float ${floatText(view.getFloat32(0))}`;
    return { format: "number", text: `${view.getInt32(0)}`, facts: [`as int32 ${view.getInt32(0)}`, fraction] };
  }
  const [integer, fraction] = [view.getBigInt64(0), view.getFloat64(0)];
  const isFraction = isOrdinaryFraction(fraction);
  const facts = [`as int64 ${integer}`, isFraction && `as double ${fraction}`];
  return { format: "number", text: `${isFraction ? fraction : integer}`, facts };
}

function payloadReading(payload, size, schema, wanted) {
  if (wanted === "protobuf" || schema?.type === "PROTOBUF") {
    return decoded("protobuf", protobufDecoder({ isCertain: true, hasIndexes: true }), payload, size);
  }
  if (schema?.decoder && wanted !== "json") return decoded("avro", schema.decoder, payload, size);
  if (textFormatOf(payload, size, schema?.type === "JSON") === "json") {
    return { format: "json", text: decodeUtf8(payload, payload.length < size, false), facts: [] };
  }
  const reason = !schema ? "looking for the schema" : schema.problem && `the schema was not read: ${schema.problem}`;
  return (schema?.problem && guessedProtobuf(payload, size, true)) || { format: "hex", facts: [reason] };
}

// Returns null for bytes that cannot begin with a schema registry's header.
function readingWithSchema(data, size, wanted, schemas) {
  const id = data.length >= HEADER_BYTES && data[0] === 0 ? viewOf(data).getInt32(1) : 0;
  if (id <= 0) return null;
  const schema = schemas.get(id);
  if (size === 8 && id > MAX_ID_IN_8_BYTES && !schema?.type) return null;
  const reading = payloadReading(data.subarray(HEADER_BYTES), size - HEADER_BYTES, schema, wanted);
  if (reading.format === "hex") return { ...reading, facts: [`schema ${id}?`, ...reading.facts] };
  const name = schema?.type ? ` (${schema.subject.slice(0, 250)}, version ${schema.version})` : "";
  return { ...reading, schemaId: id, facts: [`schema ${id}${name}`] };
}

// `data` has the first bytes of `size`. `wanted` is the viewer's choice: auto, text, json, protobuf, number or hex.
export function readingOf(data, size, wanted, schemas) {
  if (wanted === "hex" || wanted === "text") return { format: wanted, facts: [] };
  if (wanted === "number" && (size === 4 || size === 8)) return numberReading(data);
  const withSchema = readingWithSchema(data, size, wanted, schemas);
  const textFormat = textFormatOf(data, size, wanted === "json");
  if (wanted === "json") {
    return withSchema?.format === "json" ? withSchema : { format: textFormat ?? "text", facts: [] };
  }
  if (wanted === "protobuf") {
    const reading = withSchema ?? decoded("protobuf", protobufDecoder({ isCertain: true }), data, size);
    if (reading.format === "protobuf") return reading;
    return { format: textFormat ?? "hex", facts: reading.facts };
  }
  if (textFormat) return { format: textFormat, facts: [] };
  const reading = withSchema ?? guessedProtobuf(data, size, false) ?? { format: "hex", facts: [] };
  if (size !== 4 && size !== 8) return reading;
  const number = numberReading(data);
  return reading.format === "hex" ? number : { ...reading, facts: [...reading.facts, ...number.facts] };
}
