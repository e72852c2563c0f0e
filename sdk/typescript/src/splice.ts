// Encodes a large message by reusing the bytes of its parts that have not changed.
import { create, toBinary } from "@bufbuild/protobuf";
import type { DescField, DescMessage, Message } from "@bufbuild/protobuf";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { isGoogles } from "./calls.js";
import { type Fields, hasRequired } from "./snapshots.js";

/** For each field number, where its records begin, and where the last one ends. */
function recordsOf(bytes: Uint8Array): Map<number, number[]> {
  const records = new Map<number, number[]>();
  const reader = new BinaryReader(bytes);
  for (let last = 0, bounds: number[] = []; reader.pos < reader.len;) {
    const start = reader.pos;
    const [number, type] = reader.tag();
    if (number !== last) records.set(last = number, bounds = [start]);
    if (type !== WireType.LengthDelimited) reader.skip(type, number);
    else reader.pos = reader.uint32() + reader.pos; // `skip` would make an array.
    bounds.push(reader.pos);
  }
  return records;
}

const encodeOnly = (field: DescField, content: unknown) => toBinary(field.parent,
  Object.assign(create(field.parent), { [(field.oneof ?? field).localName]: content }));

/** A list or a map has one record for each element. */
function spliceElements(
  field: DescField, value: Fields, old: Fields, bytes: Uint8Array, bounds: number[],
): Uint8Array[] {
  const isList = Array.isArray(value);
  const [keys, oldKeys] = isList ? [] : [Object.keys(value), Object.keys(old)];
  const count = keys?.length ?? value.length as number;
  // Older versions of the library do not parse the key "__proto__".
  if (bounds.length - 1 !== (oldKeys ?? old).length) return [encodeOnly(field, value)];
  const isOld = (i: number) => keys
    ? keys[i] === oldKeys![i] && Object.is(value[keys[i]], old[keys[i]])
    : Object.is(value[i], old[i]);
  const parts = [];
  for (let begin = 0, end = 0; begin < count; begin = end) {
    const reuses = isOld(begin);
    while (end < count && isOld(end) === reuses) ++end;
    parts.push(reuses ? bytes.subarray(bounds[begin], bounds[end]) : encodeOnly(field, isList
      ? value.slice(begin, end)
      : Object.fromEntries(keys!.slice(begin, end).map((x) => [x, value[x]]))));
  }
  return parts;
}

function partsOf(schema: DescMessage, value: Fields, old: Fields, bytes: Uint8Array): Uint8Array[] {
  if (value.$unknown || old.$unknown || hasRequired(schema))
    return [toBinary(schema, value as Message)];
  const records = recordsOf(bytes);
  return [...schema.fields].sort((a, b) => a.number - b.number).flatMap((field) => {
    const name = (field.oneof ?? field).localName;
    const [now, before] = [value, old].map((x) => (Object.hasOwn(x, name) ? x[name] : undefined));
    const bounds = records.get(field.number) ?? [0];
    const whole = bytes.subarray(bounds[0], bounds.at(-1));
    if (Object.is(now, before)) return whole;
    if (field.oneof && (now as Fields).case !== field.localName) return [];
    if (field.fieldKind === "map" || (field.fieldKind === "list" && !field.packed))
      return spliceElements(field, now as Fields, before as Fields, bytes, bounds);
    if (field.fieldKind !== "message" || field.oneof || field.delimitedEncoding
      || isGoogles(field.message) || !now || !before) return encodeOnly(field, now);
    const reader = new BinaryReader(whole);
    reader.tag();
    const parts = partsOf(field.message, now as Fields, before as Fields, reader.bytes());
    const head = new BinaryWriter().tag(field.number, WireType.LengthDelimited);
    return [head.uint32(parts.reduce((sum, x) => sum + x.length, 0)).finish(), ...parts];
  });
}

/** Returns the same as `toBinary(schema, value)`. `bytes` must be what that returns for `old`. */
export function splice(schema: DescMessage, value: Fields, old: Fields, bytes: Uint8Array) {
  const joined = Buffer.concat(partsOf(schema, value, old, bytes));
  // A small buffer is a part of a pool, and would keep all of it alive.
  return joined.length < Buffer.poolSize ? new Uint8Array(joined) : joined;
}
