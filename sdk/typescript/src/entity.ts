// The base of entities.
import { create } from "@bufbuild/protobuf";
import type { DescMessage, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import { Call, encode, Failure } from "./calls.js";
import { Rows } from "./rows.js";
import { Service } from "./service.js";
import { EventSchema, type Later, LaterSchema } from "./troupe/entity_code_pb.js";
import { UsageError } from "./usage.js";

export interface LaterOptions {
  /** Makes the message a timer. */
  delayMs?: number;
  /** Of a timer. It replaces the one with this name. */
  name?: string;
  onFailure?: Call;
  attachments?: Record<string, string>;
}

export interface FailedMessage {
  service: string;
  method: string;
  request: Uint8Array;
  failure: Failure;
}

/**
 * A method may run more than once, so it must have no effects outside of its entity.
 * Its changes are stored together when it returns.
 */
export abstract class Entity extends Service {
  get #run() {
    return this.$context.run!.checked();
  }

  get key(): string {
    return this.#run.turn.key;
  }

  /** Whether an earlier call has changed the entity, and none has erased it since. */
  get exists(): boolean {
    return this.#run.turn.exists;
  }

  /** In a call of `onFailure`, the message that was given up. */
  get failedMessage(): FailedMessage | undefined {
    const x = this.#run.turn.failed;
    return x?.failure && { ...x, failure: new Failure(x.failure.code, x.failure.message) };
  }

  /** For a field: `booking = this.state(BookingSchema)`. Change it in place, or assign it. */
  protected state<S extends DescMessage>(schema: S): MessageShape<S> {
    if (this.#run.state)
      throw new UsageError(`the class ${this.constructor.name} can have only one state`);
    const value = this.#run.before.open(schema) as MessageShape<S>;
    this.#run.state = { schema, value };
    return value;
  }

  /** For a field: `orders = this.rows("order", OrderSchema)`. */
  protected rows<S extends DescMessage>(name: string, schema: S): Rows<S> {
    this.#run.rowTypes.set(name, schema);
    return new Rows(this.#run, `${name}/`, schema);
  }

  /** Stores a message or a timer. */
  later(call: Call, { delayMs, name = "", onFailure, attachments }: LaterOptions = {}): void {
    if (name && delayMs === undefined) throw new TypeError("only a timer has a name; set delayMs");
    const message = Object.assign(this.#message(call), { name, attachments: { ...attachments } });
    if (delayMs !== undefined) message.delayMs = BigInt(Math.round(delayMs));
    if (onFailure) message.onFailure = this.#message(onFailure);
    if (name) this.#run.timers.set(name, message);
    else this.#run.messages.push(message);
  }

  cancelTimer(name: string): void {
    this.#run.timers.set(name, undefined);
  }

  publish<S extends DescMessage>(schema: S, event: MessageInitShape<S>): void {
    const content = encode(schema, event, "the event");
    this.#run.events.push(create(EventSchema, { type: schema.typeName, content }));
  }

  /** Deletes the state, the rows and the timers when the method ends. */
  erase(): void {
    this.#run.erase = true;
  }

  setExpiry(delayMs: number): void {
    this.#run.expiry = { case: "expireAfterMs", value: BigInt(Math.round(delayMs)) };
  }

  cancelExpiry(): void {
    this.#run.expiry = { case: "cancelExpiry", value: true };
  }

  #message(call: Call): Later {
    if (!(call instanceof Call))
      throw new TypeError("later() takes a call, such as SeatCalls.Sell(order)");
    if (call.key === "" && this.key)
      throw new TypeError(`the request of ${call.service}.${call.method} lacks its entity's key`);
    const { group, version } = call.target;
    const to = (group ? `${group}/` : "") + call.service + (version ? `:${version}` : "");
    // An empty `service` means this entity's own service, group and version.
    const service = to === this.#run.turn.service ? "" : to;
    return create(LaterSchema, { service, method: call.method, request: call.request });
  }
}
