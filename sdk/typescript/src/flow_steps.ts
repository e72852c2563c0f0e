// The objects that the function of a flow awaits.
import type { DescMessage } from "@bufbuild/protobuf";
import type { Call } from "./calls.js";
import type { Step } from "./flow.js";
import type { Begun } from "./flow_history.js";
import { Begun_Kind } from "./troupe/flow_pb.js";

export const ignore = (): void => {};

/** What the function has said about a step, beyond what the history keeps. */
export interface Plan {
  schema?: DescMessage;
  call?: Call;
  acceptsUnknown?: boolean;
  /** Of a wait. */
  cancellable?: boolean;
  action?: () => unknown;
}

/** The part of a replay that its steps know. */
export interface Waiting {
  /** How many promises the end of a step can still settle. */
  waitCount: number;
  pause(cause: string): void;
}

/**
 * It is no promise, so the replay sees whether it is awaited, and a failure that nobody awaits is
 * no unhandled rejection.
 */
export class LiveStep<T = unknown> implements Step<T> {
  /** Its place in the order of deliveries. */
  deliveredAs = Infinity;
  #isAbandoned = false;
  #hasFailed = false;
  #result: unknown;
  #promise?: Promise<T>;
  #resolve?: (value: T) => void;
  #reject?: (error: unknown) => void;
  #watchers?: ((isAbandoned: boolean) => void)[];

  constructor(
    readonly owner: Waiting, readonly number: number, readonly begun: Begun, readonly plan: Plan,
  ) {}

  get name(): string {
    return this.begun.name;
  }

  get [Symbol.toStringTag](): string {
    return "Step";
  }

  get isWait(): boolean {
    return this.begun.kind === Begun_Kind.SLEEP || this.begun.kind === Begun_Kind.SIGNAL;
  }

  get isDelivered(): boolean {
    return this.deliveredAs !== Infinity;
  }

  /** What it throws, if it was delivered without a value. */
  get error(): unknown {
    return this.#hasFailed ? this.#result : undefined;
  }

  then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    const derived = (this.#promise ??= this.#makePromise()).then(onValue, onError);
    if (!onError) derived.catch(ignore);
    return derived;
  }

  catch<B = never>(onError?: ((error: unknown) => B | PromiseLike<B>) | null): Promise<T | B> {
    return this.then(undefined, onError);
  }

  finally(onEnd?: (() => void) | null): Promise<T> {
    const derived = this.then().finally(onEnd);
    derived.catch(ignore);
    return derived;
  }

  /** `watcher` runs when it is delivered or abandoned, before any code of the function. */
  watch(watcher: (isAbandoned: boolean) => void): void {
    (this.#watchers ??= []).push(watcher);
  }

  deliver(place: number, hasFailed: boolean, result: unknown): void {
    if (this.#isAbandoned) return;
    this.deliveredAs = place;
    this.#hasFailed = hasFailed;
    this.#result = result;
    if (this.#watchers) for (const watcher of this.#watchers) watcher(false);
    if (this.#promise) this.#settle();
  }

  abandon(): void {
    this.#isAbandoned = true;
    if (this.#watchers) for (const watcher of this.#watchers) watcher(true);
    if (this.#promise) this.checkAwaitable();
  }

  checkAwaitable(): void {
    if (this.#isAbandoned)
      this.owner.pause(`it awaits '${this.name}', which has lost in first() and will never end`);
  }

  #makePromise(): Promise<T> {
    this.checkAwaitable();
    ++this.owner.waitCount;
    return new Promise<T>((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
      if (this.isDelivered) this.#settle();
    });
  }

  #settle(): void {
    --this.owner.waitCount;
    if (this.#hasFailed) this.#reject!(this.#result);
    else this.#resolve!(this.#result as T);
  }
}
