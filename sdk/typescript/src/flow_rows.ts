// The rows and the timer of one flow, and the calls that continue it.
import { create, toBinary } from "@bufbuild/protobuf";
import { keyField, parse } from "./calls.js";
import type { Declaration } from "./flow_declarations.js";
import { History, noBytes, splitEntries } from "./flow_history.js";
import { type Later, LaterSchema } from "./troupe/entity_code_pb.js";
import {
  type Status, Status_State, StatusSchema, type StoredFlow, StoredFlowSchema,
} from "./troupe/flow_pb.js";
import type { Run } from "./turn.js";

/** Of a request, a result, the value of a local step, and all waiting signals. */
export const contentBytesMax = 256 << 10;
export const wakeTag = "wake";
export const timerTag = "timer";
const pageBytes = 16_384;
const runBytes = 8;

export const headName = (flow: Declaration): string => `troupe.flow/${flow.method.name}`;

export class FlowRows {
  /** It lacks the entries. */
  readonly head: StoredFlow;
  readonly #name: string;
  readonly #stored?: Uint8Array;
  readonly #entries: Uint8Array;
  #keyRequest?: Uint8Array;

  constructor(private readonly run: Run, readonly flow: Declaration) {
    this.#name = headName(flow);
    [this.#stored] = run.read([this.#name]);
    const parts = this.#stored && splitEntries(this.#stored);
    this.head = parts ? parse(StoredFlowSchema, parts.rest) : create(StoredFlowSchema);
    this.#entries = parts?.entries ?? noBytes;
  }

  get exists(): boolean {
    return this.#stored !== undefined;
  }

  get status(): Status {
    return this.head.status ?? create(StatusSchema);
  }

  get hasStarted(): boolean {
    return this.status.state !== Status_State.NOT_STARTED;
  }

  get isUnderWay(): boolean {
    const { state } = this.status;
    return state === Status_State.RUNNING || state === Status_State.PAUSED;
  }

  /** With it begin the tags of this run's steps. */
  get tagPrefix(): string {
    return `${Buffer.from(this.head.seed).toString("hex", 0, runBytes)}/`;
  }

  get #pageNames(): string[] {
    return Array.from({ length: this.head.pageCount }, (_, i) => `${this.#name}/${i}`);
  }

  readHistory(): History {
    const pages = this.run.read(this.#pageNames);
    if (pages.includes(undefined)) throw new Error(`a page of ${this.#name} is missing`);
    return new History([...pages as Uint8Array[], this.#entries], Number(this.run.turn.nowMs));
  }

  /** `added` are encoded entries. Call it once. */
  write(added = noBytes): void {
    let entries: Uint8Array = Buffer.concat([this.#entries, added]);
    if (entries.length > pageBytes) {
      this.run.written.set(`${this.#name}/${this.head.pageCount++}`, entries);
      entries = noBytes;
    }
    const { status, seed, request, attachments, pageCount, ...later } = this.head;
    const [before, after] = [{ status, seed, request, attachments, pageCount }, later]
      .map((x) => toBinary(StoredFlowSchema, Object.assign(create(StoredFlowSchema), x)));
    const row = Buffer.concat([before, entries, after]);
    if (!this.#stored || !row.equals(this.#stored)) this.run.written.set(this.#name, row);
  }

  erase(): void {
    for (const name of [this.#name, ...this.#pageNames]) this.run.written.set(name, undefined);
  }

  /** A call of the flow's own method. */
  continuation(tag: string): Later {
    const { method } = this.flow;
    this.#keyRequest ??= toBinary(method.input,
      create(method.input, { [keyField(method)!.localName]: this.run.turn.key }));
    const attachments = Object.fromEntries(this.head.attachments.map((x) => [x.name, x.value]));
    return Object.assign(create(LaterSchema),
      { method: method.name, request: this.#keyRequest, attachments, tag });
  }

  wake(): void {
    this.run.messages.push(this.continuation(wakeTag));
  }

  setTimer(delayMs: number): void {
    this.run.timers.set(this.#name, Object.assign(
      this.continuation(timerTag), { name: this.#name, delayMs: BigInt(Math.max(delayMs, 0)) }));
  }

  cancelTimer(): void {
    this.run.timers.set(this.#name, undefined);
  }
}
