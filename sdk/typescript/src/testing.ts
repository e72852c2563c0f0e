// Runs services and entities in a test, without nodes.
import { create, equals, fromBinary, getOption } from "@bufbuild/protobuf";
import { type Call, encode, Failure, keyOf, notExecuted, temporary } from "./calls.js";
import { defaultTimeoutMs, keysMethod, type Options, type Transport } from "./clients.js";
import { metadataOf } from "./connection.js";
import { byService, type Classes, methodOf, runMethod, runTurn } from "./dispatch.js";
import type { FailedMessage } from "./entity.js";
import { byBytes } from "./rows.js";
import type { Context, ServiceClass } from "./service.js";
import { State } from "./state.js";
import * as wire from "./troupe/entity_code_pb.js";
import { EntityKeysRequest_ReplySchema, EntityKeysRequestSchema } from "./troupe/listing_pb.js";
import { event as isEvent, internal as isInternal } from "./troupe/options_pb.js";

const runsMax = 32;
const neededRowsMax = 1000;
const deliveriesMax = 100_000;
const entityRetentionMs = 600_000;
const serviceRetentionMs = 120_000;
// A node repeats a message after these codes.
const repeated = [...temporary, "internal", "unauthorized", "wrong_state", "too_large"];
const expiry = Symbol("the timer that erases an entity");

/** The turns lack what their receivers have stored. */
type Message = { turn: wire.Turn; onFailure?: wire.Turn };
type Timer = { atMs: number; address: string; name: string | symbol; message?: Message };
type Outcome = { request: Uint8Array; reply: Promise<Uint8Array>; untilMs: number };

class Stored {
  state: Uint8Array = new Uint8Array();
  readonly rows = new Map<string, Uint8Array>();
  readonly timers = new Map<string | symbol, Timer>();
}

const addressOf = (turn: wire.Turn) => `${turn.service}/${turn.key}`;

function pageOf(names: Iterable<string>, prefix: string, cursor: string, count: number) {
  const rest = [...names].filter((x) => x.startsWith(prefix) && byBytes(x, cursor) >= 0);
  return { items: rest.sort(byBytes).splice(0, count || 100), next: rest[0] ?? "" };
}

/** Clients take it in place of a connection. Only `advance` delivers messages. */
export class Cluster implements Transport {
  readonly failedMessages: FailedMessage[] = [];
  readonly #classes: Classes;
  readonly #entities = new Map<string, Stored>();
  readonly #outbox: Message[] = [];
  readonly #replies = new Map<string, Outcome>();
  /** The last is due first. Timers that were replaced or cancelled stay here until they are due. */
  readonly #agenda: Timer[] = [];
  #changes = 0;
  #advances = false;
  #nowMs: number;
  /** An entity runs one call at a time, so each waits for the one before it. */
  readonly #lastCalls = new Map<string, Promise<unknown>>();

  constructor(classes: ServiceClass[], { nowMs = 1_700_000_000_000 } = {}) {
    this.#classes = byService(classes);
    this.#nowMs = nowMs;
  }

  get nowMs(): number {
    return this.#nowMs;
  }

  /**
   * Delivers messages and events, and runs each timer at its time.
   * If a node would repeat a message, this throws its failure, and the message stays.
   */
  async advance(ms = 0): Promise<void> {
    if (ms < 0) throw new RangeError("the clock cannot go back");
    if (this.#advances) throw new Error("advance() still runs; await it");
    this.#advances = true;
    await this.#advanceTo(this.#nowMs + Math.round(ms)).finally(() => this.#advances = false);
  }

  async #advanceTo(endMs: number): Promise<void> {
    for (let deliveries = 0; deliveries < deliveriesMax;) {
      const beforeMs = this.#nowMs;
      if (this.#outbox.length > 0) {
        ++deliveries;
        await this.#deliver(this.#outbox[0]);
        this.#outbox.shift();
      } else if (!this.#fireTimer(endMs)) {
        this.#nowMs = endMs;
        return;
      }
      if (this.#nowMs !== beforeMs) deliveries = 0;
    }
    throw new Error("the messages cause each other without end");
  }

  async send(call: Call, options: Options): Promise<Uint8Array> {
    metadataOf(call, options); // Refuses what a connection refuses.
    const { idempotencyKey, attachments } = options;
    const { service, method, request } = call;
    if (method === keysMethod) return this.#keys(`${service}/`, request);
    const turn = create(wire.TurnSchema, { service, method, request, attachments });
    if (!idempotencyKey) return this.#execute(turn);
    const identity = JSON.stringify([service, method, call.key, idempotencyKey]);
    const known = this.#replies.get(identity);
    if (known && this.#nowMs < known.untilMs) {
      if (Buffer.compare(known.request, request) === 0) return known.reply;
      throw new Failure("key_reused", "the idempotency key belongs to another request");
    }
    const [changes, reply] = [this.#changes, this.#execute(turn)];
    const untilMs = this.#nowMs + (call.key ? entityRetentionMs : serviceRetentionMs);
    this.#replies.set(identity, { request, reply, untilMs });
    const code = await reply.then(() => "", (x: Failure) => x.code);
    const hasOnlyRead = call.idempotent && changes === this.#changes;
    if (temporary.includes(code) || (call.key && (hasOnlyRead || code === "internal")))
      this.#replies.delete(identity);
    return reply;
  }

  /** Without a deadline, entities that wait for each other would stop the test for ever. */
  #sendFromEntity = (call: Call, options: Options) => new Promise<Uint8Array>((resolve, reject) => {
    const late = new Failure("deadline_exceeded", "no reply; does an entity wait for itself?");
    const timer = setTimeout(reject, options.timeoutMs ?? defaultTimeoutMs, late);
    this.send(call, options).then(resolve, reject).finally(() => clearTimeout(timer));
  });

  #keys(prefix: string, request: Uint8Array): Uint8Array {
    const { cursor, countMax } = fromBinary(EntityKeysRequestSchema, request);
    const page = pageOf(this.#entities.keys(), prefix, Buffer.from(cursor).toString(), countMax);
    const keys = page.items.map((x) => Buffer.from(x.slice(prefix.length)));
    return encode(EntityKeysRequest_ReplySchema, { keys, next: page.next }, "the reply");
  }

  #fireTimer(endMs: number): boolean {
    const first = this.#agenda.at(-1);
    if (!first || first.atMs > endMs) return false;
    this.#agenda.pop();
    this.#nowMs = first.atMs;
    const timers = this.#entities.get(first.address)?.timers;
    if (timers?.get(first.name) !== first) return true;
    timers.delete(first.name);
    if (first.message) this.#outbox.push(first.message);
    else this.#entities.delete(first.address);
    return true;
  }

  async #deliver({ turn, onFailure }: Message): Promise<void> {
    await this.#execute(turn).catch((failure: Failure) => {
      if (repeated.includes(failure.code)) throw failure;
      const message =
        { service: turn.service, method: turn.method, request: turn.request, failure };
      this.failedMessages.push(message);
      const failed = create(wire.FailedMessageSchema, message);
      if (onFailure) this.#outbox.push({ turn: { ...onFailure, failed } });
    });
  }

  async #execute(turn: wire.Turn): Promise<Uint8Array> {
    const code = this.#classes.get(turn.service);
    if (!code) throw new Failure("unreachable", `the cluster has no class for ${turn.service}`);
    const method = methodOf(code, turn.method);
    if (getOption(method, isInternal) && !turn.caller)
      throw new Failure("unauthorized", `${turn.service}.${turn.method} is internal`);
    const key = keyOf(method, fromBinary(method.input, turn.request));
    if (key === "") throw new Failure("invalid_argument", "the request lacks the entity's key");
    const { caller, attachments } = turn;
    const transport = key ? { send: this.#sendFromEntity } : this;
    const context = { transport, nowMs: this.#nowMs, deadline: Infinity, caller, attachments };
    try {
      if (key === undefined) return await runMethod(new code(context), method, turn.request);
      const own = { ...turn, key, nowMs: BigInt(this.#nowMs), rows: [], pages: [] };
      const run = () => this.#runEntity(code, own, context);
      const result = Promise.resolve(this.#lastCalls.get(addressOf(own))).then(run, run);
      this.#lastCalls.set(addressOf(own), result);
      return await result;
    } catch (cause) {
      if (!(cause instanceof Failure)) throw new Failure("internal", String(cause), { cause });
      const isLost = !key && notExecuted.includes(cause.code); // As a worker reports it.
      throw isLost ? new Failure("link_lost", cause.message, { cause }) : cause;
    }
  }

  async #runEntity(code: ServiceClass, turn: wire.Turn, context: Context): Promise<Uint8Array> {
    const stored = this.#entities.get(addressOf(turn)) ?? new Stored();
    const row = (name: string) => create(wire.RowSchema, { name, value: stored.rows.get(name) });
    turn.exists = this.#entities.has(addressOf(turn));
    for (let runs = 0; runs < runsMax; ++runs) {
      const { effects } = await runTurn(code, turn, new State(stored.state), context);
      if (effects.failure) throw new Failure(effects.failure.code, effects.failure.message);
      if (effects.needs.length + effects.listings.length === 0) {
        const onlyReply = create(wire.EffectsSchema, { reply: effects.reply });
        if (!equals(wire.EffectsSchema, effects, onlyReply)) ++this.#changes;
        this.#post(turn, effects, stored);
        this.#store(turn, effects, stored);
        return effects.reply;
      }
      turn.rows.push(...[...new Set(effects.needs)].map(row));
      if (turn.rows.length > neededRowsMax)
        throw new Error(`a turn can need at most ${neededRowsMax} rows`);
      for (const { prefix, cursor, count } of effects.listings) {
        const { items, next } = pageOf(stored.rows.keys(), prefix, cursor, count);
        turn.pages.push(create(wire.PageSchema, { rows: items.map(row), next }));
      }
    }
    throw new Error(`the method still asks for rows after ${runsMax} runs; use getMany`);
  }

  #post(turn: wire.Turn, effects: wire.Effects, stored: Stored): void {
    const turnOf = ({ service, method, request, attachments }: wire.Later) =>
      create(wire.TurnSchema, {
        service: service.replace(/^.*\/|:.*$/g, "") || turn.service, method, request,
        caller: turn.service, attachments: { ...turn.attachments, ...attachments },
      });
    const methods = [...this.#classes.values()].flatMap((x) => x.$service.methods);
    const events = effects.events.flatMap(({ type, content: request }) => methods
      .filter((x) => x.input.typeName === type && getOption(x, isEvent))
      .map((x) =>
        create(wire.LaterSchema, { service: x.parent.typeName, method: x.name, request })));
    for (const x of [...effects.messages, ...events]) {
      const message = { turn: turnOf(x), onFailure: x.onFailure && turnOf(x.onFailure) };
      if (x.delayMs === undefined) this.#outbox.push(message);
      else this.#plan(turn, stored, x.name || Symbol(), x.delayMs, message);
    }
  }

  #store(turn: wire.Turn, effects: wire.Effects, stored: Stored): void {
    stored.state = effects.state ?? stored.state;
    for (const { name, value } of effects.rows)
      if (value) stored.rows.set(name, value);
      else stored.rows.delete(name);
    for (const name of effects.cancelTimers) stored.timers.delete(name);
    if (effects.expiry.case === "expireAfterMs")
      this.#plan(turn, stored, expiry, effects.expiry.value);
    else if (effects.expiry.case === "cancelExpiry") stored.timers.delete(expiry);
    if (effects.erase) this.#entities.delete(addressOf(turn));
    else if (effects.state || effects.rows.length > 0 || stored.timers.size > 0)
      this.#entities.set(addressOf(turn), stored);
  }

  #plan(turn: wire.Turn, stored: Stored, name: Timer["name"], delayMs: bigint, message?: Message) {
    const atMs = this.#nowMs + Math.max(Number(delayMs), 0);
    const timer = { atMs, address: addressOf(turn), name, message };
    stored.timers.set(name, timer);
    const place = this.#agenda.findIndex((x) => x.atMs <= atMs);
    this.#agenda.splice(place < 0 ? Infinity : place, 0, timer);
  }
}
