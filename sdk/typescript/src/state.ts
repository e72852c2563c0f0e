// The state of an entity between its turns.
import { create, fromBinary, ScalarType, toBinary } from "@bufbuild/protobuf";
import type { DescField, DescMessage, DescOneof, Message } from "@bufbuild/protobuf";
import { check, checkMember, checkNames, isGoogles } from "./calls.js";

type Fields = Record<string, unknown>;

const isObject = (x: unknown): x is Fields => typeof x === "object" && x !== null;
const own = (x: unknown, name: string) =>
  isObject(x) && Object.hasOwn(x, name) ? x[name] : undefined;

/** Only for what the parser has made. It is many times faster than the library's `clone`. */
function copy<T>(value: T): T {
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
  if (Object.getPrototypeOf(value) !== Object.getPrototypeOf(old)) return false;
  if (Array.isArray(old))
    return old.length === value.length && old.every((x, i) => same(value[i], x));
  if (old instanceof Uint8Array) return Buffer.compare(value as never, old) === 0;
  const names = Object.keys(value);
  const oldNames = Object.keys(old);
  return names.length === oldNames.length
    && names.every((x, i) => x === oldNames[i] && same(value[x], old[x]));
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
    return Array.from(value, (x, i) => settled(x, (old as unknown[])[i]));
  // The encoder may change a new key, such as "07" for a number.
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
function settle(schema: DescMessage, value: unknown, old: Fields | undefined, what: string) {
  // Nothing is gained for a new message, and a part of a message may lack a required field.
  if (!old || schema.fields.some((x) => x.presence === legacyRequired)) {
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

const legacyRequired = 3; // FeatureSet.FieldPresence

/** It is copied, because a field of bytes would keep all of the parser's input alive. */
const recoded = (schema: DescMessage, value: unknown): Fields =>
  copy(fromBinary(schema, toBinary(schema, create(schema, value as Message))));

/**
 * The bytes of a state never change, and neither does their parsed form. Each turn gets a copy of
 * that, so whatever a method does after it has failed or returned can reach no other turn.
 */
export class State {
  #schema?: DescMessage;
  #value?: Fields;

  constructor(readonly bytes: Uint8Array) {}

  /** Returns a message that the caller may change. */
  open(schema: DescMessage): Message {
    if (this.#value && this.#schema === schema) return copy(this.#value) as Message;
    const value = fromBinary(schema, new Uint8Array(this.bytes)); // Its bytes share this memory.
    [this.#schema, this.#value] = [schema, copy(value)];
    return value;
  }

  /**
   * Returns the state that has this value, which is this one if nothing has changed. It compares
   * values, because another language may have encoded the same value differently.
   */
  with(schema: DescMessage, value: unknown): State {
    const old = this.#value ?? this.open(schema);
    const settled = settle(schema, value, old, "the state");
    if (settled === old) return this;
    const next = new State(toBinary(schema, settled as Message));
    [next.#schema, next.#value] = [schema, settled];
    return next;
  }

  /** Frees the parsed form, which takes several times as much memory as the bytes. */
  shrink(): void {
    this.#value = undefined;
  }
}
