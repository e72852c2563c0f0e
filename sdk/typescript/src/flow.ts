// What the function of a flow can use. See docs/services/flows.md.
import type { DescMessage, DescMethod, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import type { Call } from "./calls.js";

/** A step begins when it is created. It can be awaited later, several times, or never. */
export interface Step<T> extends Promise<T> {
  readonly name: string;
}

export interface StepOptions {
  /** If false, the call is also sent while the flow is being cancelled. */
  cancellable?: boolean;
  /** If true, the step may throw `UnknownOutcome`. Otherwise such a call waits for an operator. */
  acceptsUnknown?: boolean;
}

export interface WaitOptions {
  /** If false, a cancellation does not end the wait, and stays pending for a later step. */
  cancellable?: boolean;
}

export interface SignalOptions extends WaitOptions {
  /** After this time, the wait fails with `timed_out`. */
  timeoutMs?: number;
}

/** A call may have had its effect. This is no `Failure`, so a flow that throws it pauses. */
export class UnknownOutcome extends Error {
  override name = "UnknownOutcome";

  constructor(readonly code: string, message = "") {
    super(message);
  }
}

/** What the function of a flow returns. `M` is the method that has its name in `result_of`. */
export type FlowResult<M extends DescMethod> = Promise<MessageInitShape<M["output"]>>;

/**
 * The function of a flow runs again from its start after each step, and gets the recorded outcomes
 * in their first order. So it must await nothing but its steps, and take time and chance from here.
 */
export interface Flow {
  /** When the flow began, or its latest step ended, in milliseconds since 1970. */
  readonly nowMs: number;

  /** Sends the call as a message. Gives its reply, or throws its failure. */
  step<Reply>(name: string, call: Call<Reply>, options?: StepOptions): Step<Reply>;

  sleep(name: string, delayMs: number, options?: WaitOptions): Step<void>;
  sleepUntil(name: string, time: number | Date, options?: WaitOptions): Step<void>;

  /** Waits for `sendSignal` with this name, which may also have come earlier. */
  signal(name: string, options?: SignalOptions): Step<void>;
  signal<S extends DescMessage>(
    name: string, schema: S, options?: SignalOptions): Step<MessageShape<S>>;

  /** Runs `action` once. Only there may a flow use its entity. It must not be async, or throw. */
  local(name: string, action: () => void): Step<void>;
  local<S extends DescMessage>(
    name: string, action: () => MessageInitShape<S>, schema: S): Step<MessageShape<S>>;

  /** Unlike `Promise.all`, it waits for all parts before it throws the failure of one. */
  all<Parts extends PromiseLike<unknown>[]>(
    ...parts: Parts): Promise<{ [I in keyof Parts]: Awaited<Parts[I]> }>;

  /** Gives the position of the step that ends first, or throws its error. Ends the other waits. */
  first(...steps: Step<unknown>[]): Promise<number>;

  /**
   * False in a flow that had passed this place before the code had this patch.
   * Name it after its first new step. Then it is also true if that step has run unguarded.
   */
  patched(name: string): boolean;

  /** At least 0, and less than 1. */
  random(name: string): number;
  uuid(name: string): string;
}
