// The attempts of messages that the plain services of this process run.
import { setTimeout as sleep } from "node:timers/promises";

export const attemptsMax = 10_000;
// For an attempt whose sender has named no deadline.
const defaultLimitMs = 300_000;
const pollMs = 20;

/** An attempt counts until its method returns, even if its deadline has passed. */
export class Attempts {
  readonly #deadlines = new Map<string, number>();
  #isStopping = false;

  /**
   * Returns why the attempt must not begin. Time with `busy` never counts for `give_up_after`, so
   * an earlier attempt that hangs gives `deadline_exceeded`.
   */
  begin(id: string, deadline: number): { code: string; text: string } | undefined {
    if (this.#isStopping) return { code: "stopping", text: "the worker stops" };
    const earlier = this.#deadlines.get(id);
    if (earlier !== undefined) {
      const code = Date.now() < earlier ? "busy" : "deadline_exceeded";
      return { code, text: "an earlier attempt of this message still runs" };
    }
    if (this.#deadlines.size >= attemptsMax)
      return { code: "busy", text: `the worker already runs ${attemptsMax} messages` };
    this.#deadlines.set(id, deadline === Infinity ? Date.now() + defaultLimitMs : deadline);
  }

  end(id: string): void {
    this.#deadlines.delete(id);
  }

  /** Refuses new attempts, and waits until each of the others has ended or run out of time. */
  async finish(): Promise<void> {
    this.#isStopping = true;
    for (const id of this.#deadlines.keys())
      while (Date.now() < (this.#deadlines.get(id) ?? 0)) await sleep(pollMs);
  }
}
