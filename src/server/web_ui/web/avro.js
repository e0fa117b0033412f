// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decodes Avro's binary encoding to JSON text. A union is shown as its value, bytes as hex, and times in UTC.

import { attempt, floatText, viewOf } from "./binary.js";

const MAX_SCHEMA_DEPTH = 100;
const MAX_NAME_LENGTH = 1000;
const MAX_DECIMAL_BYTES = 64;
const MAX_DECIMAL_SCALE = 200;

const fail = (problem) => {
  throw new Error(problem);
};
const listOf = (value, what) => (Array.isArray(value) ? value : fail(`${what} are not a list`));
const stringOf = (value, what) => (typeof value === "string" ? value : fail(`${what} is not a string`));
const lengthOf = (reader) => Number(reader.zigzag());
const intOf = (reader) => {
  const value = reader.zigzag();
  return value === BigInt.asIntN(32, value) ? value : fail("an int has more than 32 bits");
};
const quoted = (isText) => (reader, out) => {
  const size = lengthOf(reader);
  out.quote(reader.prefix(size), size, isText);
};

const PRIMITIVES = new Map(Object.entries({
  null: (_, out) => out.write("null"),
  boolean: (reader, out) => out.write(["false", "true"][reader.bytes(1)[0]] ?? fail("a boolean is not 0 or 1")),
  int: (reader, out) => out.write(`${intOf(reader)}`),
  long: (reader, out) => out.write(`${reader.zigzag()}`),
  float: (reader, out) => out.write(floatText(viewOf(reader.bytes(4)).getFloat32(0, true))),
  double: (reader, out) => out.write(`${viewOf(reader.bytes(8)).getFloat64(0, true)}`),
  bytes: quoted(false),
  string: quoted(true),
}));

// Logical types

// Returns undefined for a time that a Date cannot hold.
function timeText(value, digits) {
  const perSecond = 10n ** BigInt(digits);
  const fraction = ((value % perSecond) + perSecond) % perSecond;
  const date = attempt(() => new Date(Number((value - fraction) / perSecond) * 1000).toISOString());
  return date && `${date.slice(0, -4)}${`${fraction}`.padStart(digits, "0")}`;
}

function decimalText(data, scale) {
  const unscaled = BigInt.asIntN(8 * data.length, data.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n));
  const digits = `${unscaled < 0n ? -unscaled : unscaled}`.padStart(scale + 1, "0");
  return `${unscaled < 0n ? "-" : ""}${scale ? `${digits.slice(0, -scale)}.${digits.slice(-scale)}` : digits}`;
}

// Returns undefined for a logical type that is unknown or invalid, which Avro says to ignore.
function logicalDecoder({ type, logicalType, scale = 0, size }) {
  const [, local, unit] = /^(local-)?timestamp-(millis|micros|nanos)$/.exec(logicalType) ?? [];
  if (type === "long" && unit) {
    return (reader, out) => {
      const value = reader.zigzag();
      const text = timeText(value, { millis: 3, micros: 6, nanos: 9 }[unit]);
      out.write(text ? `"${text}${local ? "" : "Z"}"` : `${value}`);
    };
  }
  if (type === "int" && logicalType === "date") {
    return (reader, out) => {
      const days = intOf(reader);
      const text = timeText(days * 86400000n, 3);
      out.write(text ? `"${text.split("T")[0]}"` : `${days}`);
    };
  }
  const isDecimal = logicalType === "decimal" && Number.isInteger(scale) && scale >= 0 && scale <= MAX_DECIMAL_SCALE;
  if (!isDecimal || (type !== "bytes" && type !== "fixed")) return undefined;
  return (reader, out) => {
    const count = type === "fixed" ? size : lengthOf(reader);
    if (count > MAX_DECIMAL_BYTES) out.quote(reader.prefix(count), count, false);
    else out.write(decimalText(reader.bytes(count), scale));
  };
}

// Complex types

// A negative count is followed by the block's size in bytes.
const blocksDecoder = (brackets, decodeItem) => (reader, out) => out.nest(brackets, () => {
  let separator = "";
  for (let count = lengthOf(reader); count !== 0; count = lengthOf(reader)) {
    if (count < 0) lengthOf(reader);
    for (let item = 0; item < Math.abs(count); item++, separator = ",") {
      out.write(separator);
      decodeItem(reader, out);
    }
  }
});

function recordDecoder(schema, compileInner) {
  const fields = listOf(schema.fields, "the fields of a record").map((field, place) =>
    [`${place ? "," : ""}${JSON.stringify(stringOf(field?.name, "a field's name"))}:`, compileInner(field.type)]);
  return (reader, out) => out.nest("{}", () => {
    for (const [label, decode] of fields) {
      out.write(label);
      decode(reader, out);
    }
  });
}

function enumDecoder(schema) {
  const symbols = listOf(schema.symbols, "the symbols of an enum").map((symbol) => stringOf(symbol, "a symbol"));
  return (reader, out) => out.write(JSON.stringify(symbols[lengthOf(reader)] ?? fail("an enum has no such symbol")));
}

function fixedDecoder(schema) {
  if (!Number.isInteger(schema.size) || schema.size < 0) fail("the size of a fixed type is not a number");
  return logicalDecoder(schema) ?? ((reader, out) => out.quote(reader.prefix(schema.size), schema.size, false));
}

const NAMED = new Map([["record", recordDecoder], ["error", recordDecoder], ["enum", enumDecoder],
  ["fixed", fixedDecoder]]);

// Limits the length, because every type repeats its namespace, and a Map is slow with many very long keys.
function fullName(name, namespace) {
  const full = name.includes(".") || !namespace ? name : `${namespace}.${name}`;
  return full.length <= MAX_NAME_LENGTH ? full : fail(`a name has more than ${MAX_NAME_LENGTH} characters`);
}

// `names` gets the decoder of each named type.
function compile(schema, names, namespace, depth) {
  if (depth > MAX_SCHEMA_DEPTH) fail(`it has more than ${MAX_SCHEMA_DEPTH} levels`);
  const inner = (type, space = namespace) => compile(type, names, space, depth + 1);
  if (typeof schema === "string") {
    return PRIMITIVES.get(schema) ?? names.get(fullName(schema, namespace)) ?? names.get(schema) ??
      fail(`the type ${schema.slice(0, 100)} is not defined`);
  }
  if (Array.isArray(schema)) {
    const branches = schema.map((type) => inner(type));
    return (reader, out) => (branches[lengthOf(reader)] ?? fail("a union has no such branch"))(reader, out);
  }
  if (!schema?.type) fail("a type is missing");
  if (schema.type === "array") return blocksDecoder("[]", inner(schema.items));
  if (schema.type === "map") {
    const decodeValue = inner(schema.values);
    return blocksDecoder("{}", (reader, out) => {
      PRIMITIVES.get("string")(reader, out);
      out.write(":");
      decodeValue(reader, out);
    });
  }
  if (!NAMED.has(schema.type)) return logicalDecoder(schema) ?? inner(schema.type);
  const name = fullName(stringOf(schema.name, "the name of a type"), schema.namespace ?? namespace);
  const ownNamespace = name.slice(0, Math.max(0, name.lastIndexOf(".")));
  // A record may contain itself, so its name is defined first.
  names.set(name, (reader, out) => decode(reader, out));
  const decode = NAMED.get(schema.type)(schema, (type) => inner(type, ownNamespace));
  return decode;
}

// Returns a decoder for decodeWith. The last text is the schema, and those before it define the types that it uses.
export function avroDecoder(schemaTexts) {
  const names = new Map();
  const parse = (text) => attempt(() => JSON.parse(text)) ?? fail("it is not JSON");
  // Confluent's serializer writes no length before a value of this schema.
  const last = parse(schemaTexts.at(-1));
  if ((last?.type ?? last) === "bytes" && !last.logicalType) {
    return (reader, out) => {
      const size = reader.remaining;
      out.quote(reader.prefix(size), size, false);
    };
  }
  return schemaTexts.map((text) => compile(parse(text), names, "", 0)).at(-1);
}
