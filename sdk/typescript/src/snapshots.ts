// Copies and compares parsed messages, so that a large state is not parsed for each turn.
import { create, ScalarType, toBinary } from "@bufbuild/protobuf";
import type { DescField, DescMessage, DescOneof, Message } from "@bufbuild/protobuf";
import { FeatureSet_FieldPresence } from "@bufbuild/protobuf/wkt";
import { check, checkMember, checkNames, isGoogles, parse } from "./calls.js";

export type Fields = Record<string, unknown>;

export const hasRequired = (schema: DescMessage): boolean =>
  schema.fields.some((x) => x.presence === FeatureSet_FieldPresence.LEGACY_REQUIRED);

const isObject = (x: unknown): x is Fields => typeof x === "object" && x !== null;
const own = (x: unknown, name: string) =>
  isObject(x) && Object.hasOwn(x, name) ? x[name] : undefined;

/** Only for what the parser has made. It is many times faster than the library's `clone`. */
export function copy<T>(value: T): T {
  if (!isObject(value)) return value;
  if (Array.isArray(value)) return value.map(copy) as T;
  if (value instanceof Uint8Array) return value.slice() as T;
  const result: Fields = { ...value };
  for (const name in result) {
    const inner = result[name];
    if (typeof inner === "object") result[name] = copy(inner);
  }
  // In proto2, the prototype has the defaults.
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype ? result as T : Object.setPrototypeOf(result, prototype);
}

/** `value` may be anything. The order of keys counts, as it does in the bytes of a map. */
function same(value: unknown, old: unknown): boolean {
  if (Object.is(value, old)) return true;
  if (!isObject(value) || !isObject(old)) return false;
  const prototype = Object.getPrototypeOf(old);
  if (Object.getPrototypeOf(value) !== prototype) return false;
  if (prototype === Object.prototype) return sameFields(value, old);
  if (old instanceof Uint8Array) return Buffer.compare(value as never, old) === 0;
  if (!Array.isArray(old)) return sameFields({ ...value }, { ...old });
  return old.length === value.length && old.every((x, i) => same(value[i], x));
}

function sameFields(value: Fields, old: Fields): boolean {
  const oldNames = Object.keys(old);
  let count = 0;
  for (const name in value) {
    if (name !== oldNames[count++]) return false;
    const inner = value[name];
    // Zero has two signs, which are encoded differently.
    if ((inner !== old[name] || inner === 0) && !same(inner, old[name])) return false;
  }
  return count === oldNames.length;
}

function settleList(schema: DescMessage, list: unknown[], old: Fields[], what: string): Fields[] {
  const result = [];
  // `at` follows an element that is removed or inserted, so that the others need no encoding.
  for (let i = 0, at = 0; i < list.length; ++i, ++at) {
    const x = list[i];
    if (old[at] && same(x, old[at])) result.push(old[at]);
    else if (old[at + 1] && same(x, old[at + 1])) result.push(old[++at]);
    else if (old[at - 1] && same(x, old[at - 1])) result.push(old[--at]);
    else result.push(settle(schema, x, old[at], what));
  }
  return result;
}

/** Settles each message of a field. Returns nothing if the field must be encoded as a whole. */
function settleEach(field: DescField | DescOneof, value: unknown, old: unknown, what: string) {
  if (field.kind === "oneof" || !field.message || isGoogles(field.message)) return undefined;
  if (!isObject(value) || value instanceof Promise) return undefined;
  const [schema, where] = [field.message, `${field.localName} in ${what}`];
  const settled = (x: unknown, before: unknown) =>
    before && same(x, before) ? before : settle(schema, x, before as Fields | undefined, where);
  if (field.fieldKind === "message") return settled(value, old);
  if (field.fieldKind === "list" && Array.isArray(value))
    return settleList(schema, value, old as Fields[], where);
  // Encoding can change a new key of a map: a numeric key "07" becomes "7".
  const isExact = (key: string) => own(old, key) || (field.fieldKind === "map"
    && field.mapKey === ScalarType.STRING && !/\p{Surrogate}/u.test(key));
  if (field.fieldKind === "map" && Object.keys(value).every(isExact))
    return Object.fromEntries(
      Object.entries(value).map(([key, x]) => [key, settled(x, own(old, key))]));
}

/**
 * Returns what encoding `value` and parsing it again would give, or `old` if that is the same.
 * The result shares its unchanged parts with `old`, and nothing with `value`. Only the changed
 * parts pass the library, which rounds and converts them as it would in the whole message.
 */
export function settle(
  schema: DescMessage, value: unknown, old: Fields | undefined, what: string,
): Fields {
  // Nothing is gained for a new message, and a part of a message may lack a required field.
  if (!old || hasRequired(schema)) {
    check(schema, value, what);
    const result = recoded(schema, value);
    return same(result, old) ? old! : result;
  }
  checkNames(schema, value, what);
  const message: Fields = create(schema, value as Message);
  const changes: Fields = {};
  const rest: Fields = create(schema);
  const restNames: string[] = [];
  for (const member of schema.members) {
    const name = member.localName;
    const [now, before] = [own(message, name), own(old, name)];
    const parts = settleEach(member, now, before, what);
    if (parts) changes[name] = parts;
    else if (!same(now, before)) {
      checkMember(member, now, what);
      rest[name] = now;
      restNames.push(name);
    }
  }
  if (!same(message.$unknown, old.$unknown)) {
    rest.$unknown = message.$unknown;
    restNames.push("$unknown");
  }
  const parsed = restNames.length > 0 ? recoded(schema, rest) : undefined;
  for (const name of restNames) changes[name] = own(parsed, name);
  let result = old;
  for (const name in changes) {
    if (same(changes[name], own(old, name))) continue;
    if (result === old) result = Object.assign(Object.create(Object.getPrototypeOf(old)), old);
    if (changes[name] === undefined) delete result[name];
    else result[name] = changes[name];
  }
  return result;
}

/** It is copied, because a field of bytes would keep all of the parser's input alive. */
const recoded = (schema: DescMessage, value: unknown): Fields =>
  copy(parse(schema, toBinary(schema, create(schema, value as Message))));
