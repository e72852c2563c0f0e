// Implements the argument `flow` of a flow's function.
import { createHash } from "node:crypto";
import type { DescMessage } from "@bufbuild/protobuf";
import { Call, Failure } from "./calls.js";
import {
  type Flow, type SignalOptions, type Step, type StepOptions, UnknownOutcome, type WaitOptions,
} from "./flow.js";
import type { Replay } from "./flow_replay.js";
import { ignore, LiveStep, type Plan } from "./flow_steps.js";
import { Begun_Kind } from "./troupe/flow_pb.js";

export class FlowContext implements Flow {
  readonly #replay: Replay;
  readonly #requestBytesMax: number;
  #drawCounts?: Map<string, number>;

  constructor(replay: Replay, requestBytesMax: number) {
    this.#replay = replay;
    this.#requestBytesMax = requestBytesMax;
  }

  get nowMs(): number {
    return this.#replay.nowMs;
  }

  step<Reply>(name: string, call: Call<Reply>, options?: StepOptions): Step<Reply> {
    if (!(call instanceof Call))
      this.#replay.pause(`the step '${name}' needs a call, such as StockCalls.Reserve(purchase)`);
    else if (call.key === "")
      this.#replay.pause(`the request of the step '${name}' lacks the key of its entity`);
    else if (call.request.length > this.#requestBytesMax)
      this.#replay.pause(
        `the request of the step '${name}' has more than 256 KiB, together with its follow-ups`);
    const method = `${call?.service}.${call?.method}`;
    const isHeld = this.#replay.holds(options?.cancellable ?? true);
    return this.#replay.create({ name, kind: Begun_Kind.CALL, method, dueMs: 0, isHeld },
      { schema: call?.traits?.reply, call, acceptsUnknown: options?.acceptsUnknown });
  }

  sleep(name: string, delayMs: number, options?: WaitOptions): Step<void> {
    return this.sleepUntil(name, this.nowMs + Math.round(delayMs), options);
  }

  sleepUntil(name: string, time: number | Date, options?: WaitOptions): Step<void> {
    const plan = { cancellable: options?.cancellable };
    return this.#create(name, Begun_Kind.SLEEP, plan, Number(time));
  }

  signal<T>(name: string, type?: DescMessage | SignalOptions, options?: SignalOptions): Step<T> {
    const schema = type && "typeName" in type ? type : undefined;
    const { timeoutMs = Infinity, cancellable } =
      options ?? type as SignalOptions | undefined ?? {};
    return this.#create(name, Begun_Kind.SIGNAL, { schema, cancellable },
      timeoutMs === Infinity ? undefined : this.nowMs + Math.round(timeoutMs));
  }

  local<T>(name: string, action: () => unknown, schema?: DescMessage): Step<T> {
    return this.#create(name, Begun_Kind.LOCAL, { schema, action });
  }

  all<Parts extends PromiseLike<unknown>[]>(...parts: Parts) {
    const pauseAtBug = (error: unknown) => {
      if (!(error instanceof Failure || error instanceof UnknownOutcome))
        this.#replay.threw("it", error);
    };
    for (const x of parts) if (!(x instanceof LiveStep)) Promise.resolve(x).catch(pauseAtBug);
    const result = Promise.allSettled(parts as PromiseLike<unknown>[]).then((outcomes) => {
      const errors = outcomes.flatMap((x) => x.status === "rejected" ? [x.reason] : []);
      const worst = errors.findIndex((x) => !(x instanceof Failure));
      if (errors.length > 0) throw errors[Math.max(worst, 0)];
      return outcomes.map((x) => (x as PromiseFulfilledResult<unknown>).value);
    });
    result.catch(ignore);
    return result as Promise<{ [I in keyof Parts]: Awaited<Parts[I]> }>;
  }

  first(...parts: Step<unknown>[]): Promise<number> {
    const replay = this.#replay;
    const steps = parts as LiveStep[];
    const result = new Promise<number>((resolve, reject) => {
      if (steps.length === 0 || !steps.every((x) => x instanceof LiveStep && x.owner === replay))
        return replay.pause("first() takes one or more steps of this flow, and no other promises");
      for (const step of steps) step.checkAwaitable();
      let isDecided = false;
      const decide = () => {
        if (isDecided) return;
        isDecided = true;
        --replay.waitCount;
        const places = steps.map((x) => x.deliveredAs);
        for (const step of steps) replay.abandon(step);
        const winner = places.indexOf(Math.min(...places));
        if (steps[winner].error) reject(steps[winner].error);
        else resolve(winner);
      };
      const watch = (step: LiveStep) => step.watch((isAbandoned) => {
        if (!isAbandoned) decide();
        else if (!steps.some((x) => x.isDelivered)) step.checkAwaitable();
      });
      ++replay.waitCount;
      if (steps.some((x) => x.isDelivered)) decide();
      else steps.forEach(watch);
    });
    result.catch(ignore);
    return result;
  }

  patched(name: string): boolean {
    return this.#replay.patched(name);
  }

  random(name: string): number {
    return Number(this.#draw(name).readBigUInt64BE() >> 11n) / 2 ** 53;
  }

  uuid(name: string): string {
    const bytes = this.#draw(name);
    bytes[6] = bytes[6] & 0x0f | 0x40;
    bytes[8] = bytes[8] & 0x3f | 0x80;
    return bytes.toString("hex", 0, 16).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  }

  #create<T>(name: string, kind: Begun_Kind, plan: Plan, atMs?: number): Step<T> {
    let dueMs = atMs === undefined ? 0 : Math.max(Math.round(atMs), 1);
    if (!Number.isSafeInteger(dueMs)) {
      this.#replay.pause(`the time of the step '${name}' is ${atMs}`);
      dueMs = 0;
    }
    return this.#replay.create({ name, kind, method: "", dueMs, isHeld: false }, plan);
  }

  #draw(name: string): Buffer {
    // A replay skips a local step, and would then count differently.
    if (this.#replay.isInLocalStep)
      this.#replay.pause(`a local step draws the random value '${name}'; draw it before the step`);
    const count = (this.#drawCounts ??= new Map()).get(name) ?? 0;
    this.#drawCounts.set(name, count + 1);
    return createHash("sha256").update(this.#replay.head.seed).update(`${name}\0${count}`).digest();
  }
}
