// The base of entities.
import { create } from "@bufbuild/protobuf";
import type { DescMessage, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import { type Call, encode, Failure } from "./calls.js";
import { checkErasable } from "./flow_operations.js";
import { messageOf } from "./messages.js";
import { Rows } from "./rows.js";
import { Service, type ServiceClass } from "./service.js";
import { EventSchema } from "./troupe/entity_code_pb.js";
import { UsageError } from "./usage.js";

export interface LaterOptions {
  /** Makes the message a timer. */
  delayMs?: number;
  /** Of a timer. It replaces the one with this name. */
  name?: string;
  /** A call of an entity, which is made if the message succeeds. It can use `replyOf`. */
  onReply?: Call;
  /** Is made if the message is given up. At most one of the two calls is made, once. */
  onFailure?: Call;
  attachments?: Record<string, string>;
}

export interface FailedMessage {
  service: string;
  method: string;
  request: Uint8Array;
  failure: Failure;
  /** An attempt may have had an effect: it threw, timed out or was lost. */
  mayHaveRun: boolean;
  /** The last attempt was refused, by the method or by a filter. */
  isRefusal: boolean;
  /** An operator has dropped the message. */
  isDropped: boolean;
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
    return this.$context.run!.turn.key;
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
  later(call: Call, options: LaterOptions = {}): void {
    const { delayMs, name = "", onReply, onFailure, attachments } = options;
    const { turn } = this.#run;
    if (name && delayMs === undefined) throw new TypeError("only a timer has a name; set delayMs");
    const message = Object.assign(messageOf(turn, call), { name, attachments: { ...attachments } });
    if (delayMs !== undefined) message.delayMs = BigInt(Math.round(delayMs));
    if (onFailure) message.onFailure = messageOf(turn, onFailure);
    if (onReply) message.onReply = messageOf(turn, onReply);
    if (onReply && onReply.key === undefined)
      throw new TypeError(`onReply must call an entity, but ${onReply.service} is none`);
    if (onReply && delayMs !== undefined && !message.service && call.key === turn.key)
      throw new TypeError("an entity's timer for itself cannot have onReply");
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

  /** Deletes the state, the rows and the timers when the method ends. No flow may be under way. */
  erase(): void {
    checkErasable(this.#run, (this.constructor as ServiceClass).$service);
    this.#run.erase = true;
  }

  setExpiry(delayMs: number): void {
    this.#run.expiry = { case: "expireAfterMs", value: BigInt(Math.round(delayMs)) };
  }

  cancelExpiry(): void {
    this.#run.expiry = { case: "cancelExpiry", value: true };
  }
}
