// The app for the cases about flows. saga.proto describes it.
import { Failure, type Flow, sendSignal, type Step, UnknownOutcome } from "troupe-sdk";
import { type Note, type Op, Op_Kind as Kind, type Plan, type Words } from "./saga_pb.js";
import { WordsSchema } from "./saga_pb.js";
import { OutsideCalls, SagaBase, SagaCalls } from "./saga_troupe.js";

const elsewhere = { group: "eu", version: "2" };

function throwIfTold({ kind, name }: Op): void {
  if (kind === Kind.FAIL) throw new Failure(name, "failed");
  if (kind === Kind.CRASH) throw new Error(name);
}

/** One run of the flow's function. */
class Performance {
  readonly words: string[] = [];
  readonly #steps: Step<Words | void>[] = [];

  constructor(private readonly saga: Saga, private readonly flow: Flow) {}

  async performAll(ops: Op[]): Promise<void> {
    for (const op of ops) {
      // No await without need, so that each part of an ALL runs until it waits for a step.
      const waiting = this.#perform(op);
      if (waiting) await waiting;
    }
  }

  #tell(word: unknown): void {
    this.words.push(String(word));
  }

  #perform(op: Op): Promise<unknown> | void {
    const { flow } = this;
    switch (op.kind) {
      case Kind.AWAIT: return this.#await(this.#steps[Number(op.number)]);
      case Kind.FIRST: return flow.first(...this.#steps).then((x) => this.#tell(x));
      case Kind.ALL: return flow.all(...op.ops.map((x) => this.performAll([x])));
      case Kind.TRY: return this.#try(op);
      case Kind.DOUBT: return this.#doubt(op);
      case Kind.PATCHED: return this.performAll(flow.patched(op.name) ? op.ops : op.others);
      case Kind.REPEAT: return this.performAll(Array(Number(op.number)).fill(op.ops).flat());
      case Kind.FAIL:
      case Kind.CRASH: return throwIfTold(op);
      case Kind.TOUCH: return this.#touch(op.name);
      case Kind.NOW: return this.#tell(flow.nowMs);
      case Kind.RANDOM: return this.#tell(flow.random(op.name) * 2 ** 53);
      case Kind.UUID: return this.#tell(flow.uuid(op.name));
    }
    const step = this.#create(op);
    this.#steps.push(step);
    if (!op.isKept) return this.#await(step);
  }

  #create(op: Op): Step<Words | void> {
    const { flow } = this;
    const [name, number, request] = [op.name, Number(op.number), { words: [op.name] }];
    if (number > 0 && op.kind === Kind.CALL) request.words.push("x".repeat(number));
    const options = { cancellable: !op.isFirm, acceptsUnknown: op.acceptsUnknown };
    switch (op.kind) {
      case Kind.CALL: return flow.step(name, OutsideCalls.Do(request), options);
      case Kind.CALL_OTHER:
        return flow.step(name, OutsideCalls.Other(request).to(elsewhere), options);
      case Kind.CALL_KEYLESS: return flow.step(name, SagaCalls.Erase({}));
      case Kind.SLEEP: return flow.sleep(name, number, options);
      case Kind.SLEEP_UNTIL: return flow.sleepUntil(name, number, options);
      case Kind.SIGNAL:
        return flow.signal(name, WordsSchema, { ...options, timeoutMs: number || undefined });
      default: return flow.local(name, () => this.#local(op), WordsSchema);
    }
  }

  #local({ name, number, ops }: Op): { words: string[] } {
    const { words } = this.saga.stored;
    words.push(name);
    if (ops.length > 0) throwIfTold(ops[0]);
    return { words: number ? [...words, "x".repeat(Number(number))] : words };
  }

  async #await(step: Step<Words | void>): Promise<void> {
    this.words.push(...(await step)?.words ?? []);
  }

  async #try({ ops, others }: Op): Promise<void> {
    try {
      await this.performAll(ops);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      this.#tell(error.code);
      await this.performAll(others);
    }
  }

  async #doubt({ ops }: Op): Promise<void> {
    try {
      await this.performAll(ops);
    } catch (error) {
      if (!(error instanceof UnknownOutcome)) throw error;
      this.#tell("unknown");
    }
  }

  #touch(word: string): void {
    try {
      this.saga.stored.words.push(word);
    } catch {
      // The flow must pause all the same.
    }
  }
}

export class Saga extends SagaBase {
  stored = this.state(WordsSchema);

  async Run(flow: Flow, { ops }: Plan) {
    const performance = new Performance(this, flow);
    await performance.performAll(ops);
    return { words: performance.words };
  }

  Signal({ name, content }: Note) {
    return { words: [String(sendSignal(this, SagaCalls.Run, name, WordsSchema, content ?? {}))] };
  }

  Erase() {
    this.erase();
    return {};
  }
}
