// The choices that a seed makes for the cluster of a test, and the record of what has happened.

const shares = { slowMessage: 0.2, repeatedTurn: 0.25, lostReply: 0.3, lateTimer: 0.3 };
const slowMsMax = 300_000;
const lateMsMax = 10_000;
const stepsMax = 100_000;

export class Faults {
  readonly steps: string[] = [];
  #state: number;

  /** `elapsedMs` gives the time for the record. */
  constructor(seed: number, private readonly elapsedMs: () => number) {
    if (!Number.isSafeInteger(seed)) throw new RangeError(`the seed ${seed} is no integer`);
    this.#state = Math.imul(seed, 0x85ebca6b);
  }

  /** The generator is SplitMix32. */
  below(count: number): number {
    let x = this.#state = (this.#state + 0x9e3779b9) | 0;
    x = Math.imul(x ^ x >>> 16, 0x21f0aaad);
    x = Math.imul(x ^ x >>> 15, 0x735a2d97);
    return Math.floor(((x ^ x >>> 15) >>> 0) / 2 ** 32 * count);
  }

  happens(fault: keyof typeof shares): boolean {
    return this.below(1000) < 1000 * shares[fault];
  }

  slownessMs(): number {
    return this.happens("slowMessage") ? 1 + this.below(slowMsMax) : 0;
  }

  latenessMs(): number {
    return this.happens("lateTimer") ? 1 + this.below(lateMsMax) : 0;
  }

  note(text: string): void {
    if (this.steps.length < stepsMax) this.steps.push(`at ${this.elapsedMs() / 1000} s: ${text}`);
  }
}
