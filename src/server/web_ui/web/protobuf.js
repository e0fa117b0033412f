// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decodes a Protobuf message without its schema, to text in the style of JSON: {1: 150, 2: "lamp"}. The encoding does
// not tell a string from a nested message, or a fraction from an integer, so the likelier reading is shown.

import { attempt, decodeUtf8, floatText, isOrdinaryFraction, Reader, Truncated, viewOf } from "./binary.js";

const MAX_FIELD_NUMBER = 2n ** 29n - 1n;
// Other binary data often parses as a message with large field numbers, which real messages rarely have.
const MAX_LIKELY_FIELD_NUMBER = 1000n;
const MAX_MESSAGE_INDEXES = 64;
const [VARINT, FIXED_64, LENGTH_DELIMITED, START_GROUP, END_GROUP, FIXED_32] = [0n, 1n, 2n, 3n, 4n, 5n];

function scalarText(wireType, reader) {
  if (wireType === VARINT) return `${BigInt.asIntN(64, reader.varint())}`;
  if (wireType === FIXED_64) {
    const view = viewOf(reader.bytes(8));
    return `${isOrdinaryFraction(view.getFloat64(0, true)) ? view.getFloat64(0, true) : view.getBigInt64(0, true)}`;
  }
  if (wireType !== FIXED_32) throw new Error(`a field has the wire type ${wireType}`);
  const view = viewOf(reader.bytes(4));
  const fraction = view.getFloat32(0, true);
  return isOrdinaryFraction(fraction) ? floatText(fraction) : `${view.getInt32(0, true)}`;
}

// Yields each field with its text, with its first bytes and its size, or as a group whose fields follow in the reader.
// `group` is the number of the group that they are in.
function* fieldsOf(reader, maxNumber, group) {
  while (reader.remaining > 0) {
    const tag = reader.varint();
    const [number, wireType] = [tag >> 3n, tag & 7n];
    if (number === 0n || number > maxNumber) throw new Error(`a field has the number ${number}`);
    if (wireType === END_GROUP && number === group) return;
    // Other binary data often has this type, so a guess does not accept it.
    if (wireType === START_GROUP && maxNumber === MAX_FIELD_NUMBER) {
      yield { number, isGroup: true };
      continue;
    }
    if (wireType !== LENGTH_DELIMITED) {
      yield { number, text: scalarText(wireType, reader) };
      continue;
    }
    const size = Number(reader.varint());
    yield { number, size, data: reader.prefix(size) };
  }
  if (group) throw new Error("a group has no end");
}

function isMessage(data, size) {
  try {
    for (const fields = fieldsOf(new Reader(data, size), MAX_LIKELY_FIELD_NUMBER); !fields.next().done;);
    return true;
  } catch (error) {
    return error instanceof Truncated;
  }
}

function writeLengthDelimited({ data, size }, out) {
  const text = attempt(() => decodeUtf8(data, data.length < size, true));
  const isOneLine = text !== undefined && !/\p{Cc}/u.test(text);
  if (!isOneLine && isMessage(data, size)) return writeMessage(new Reader(data, size), out, MAX_LIKELY_FIELD_NUMBER);
  out.quote(data, size, text !== undefined && !/[^\P{Cc}\t\r\n]/u.test(text));
}

function writeMessage(reader, out, maxNumber, group) {
  out.nest("{}", () => {
    let separator = "";
    for (const field of fieldsOf(reader, maxNumber, group)) {
      out.write(`${separator}${field.number}:${field.text ?? ""}`);
      if (field.data) writeLengthDelimited(field, out);
      if (field.isGroup) writeMessage(reader, out, maxNumber, field.number);
      separator = ",";
    }
  });
}

// Returns a decoder for decodeWith. After a schema id, a list of indexes names the message's type within its file.
export const protobufDecoder = ({ isCertain, hasIndexes }) => (reader, out) => {
  const count = hasIndexes ? reader.zigzag() : 0n;
  if (count < 0n || count > MAX_MESSAGE_INDEXES) throw new Error("the message indexes are invalid");
  for (let index = 0n; index < count; index++) reader.zigzag();
  writeMessage(reader, out, isCertain ? MAX_FIELD_NUMBER : MAX_LIKELY_FIELD_NUMBER);
};
