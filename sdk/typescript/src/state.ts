// The state of an entity between its turns.
import { type DescMessage, type Message, toBinary } from "@bufbuild/protobuf";
import { encode, parse } from "./calls.js";
import { copy, type Fields, settle } from "./snapshots.js";
import { splice } from "./splice.js";

/** A smaller state is parsed and encoded faster than it is copied and compared. */
export const parsedBytesMin = 512;

/**
 * The bytes of a state never change, and neither does their parsed form. Each turn gets a message
 * of its own, so whatever a method does after it has failed or returned reaches no other turn.
 */
export class State {
  #parsed?: { schema: DescMessage; value: Fields };

  /** `encodedAs` says that this process has made the bytes. Others may encode differently. */
  constructor(readonly bytes: Uint8Array, private readonly encodedAs?: DescMessage) {}

  /** Returns a message that the caller may change. */
  open(schema: DescMessage): Message {
    if (this.#parsed?.schema === schema) return copy(this.#parsed.value) as Message;
    const value = parse(schema, this.bytes);
    if (this.bytes.length >= parsedBytesMin) this.#parsed = { schema, value: copy(value) };
    return value;
  }

  /** Returns the state that has this value, which is this one if the value has not changed. */
  with(schema: DescMessage, value: unknown): State {
    const isOwn = this.encodedAs === schema;
    if (this.#parsed?.schema !== schema) {
      const bytes = encode(schema, value, "the state");
      const isSame = equal(bytes, this.bytes)
        || (!isOwn && equal(bytes, toBinary(schema, parse(schema, this.bytes))));
      // Only the encoding of a settled value is fit for `splice`.
      return isSame ? this : new State(bytes, bytes.length < parsedBytesMin ? schema : undefined);
    }
    const old = this.#parsed.value;
    const settled = settle(schema, value, old, "the state");
    if (settled === old) return this;
    const bytes =
      isOwn ? splice(schema, settled, old, this.bytes) : toBinary(schema, settled as Message);
    const next = new State(bytes, schema);
    next.#parsed = { schema, value: settled };
    return next;
  }

  /** Frees the parsed form, which takes several times as much memory as the bytes. */
  shrink(): void {
    this.#parsed = undefined;
  }
}

// `Buffer.compare` would move a small array out of the heap, which costs more than this loop.
const equal = (a: Uint8Array, b: Uint8Array) =>
  a.length === b.length && a.every((x, i) => x === b[i]);
