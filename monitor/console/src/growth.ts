// How fast the counters of a node grow. The node sends only their totals.

export type Counters = Record<string, number>;

const windowMs = 10_000;
const spanMinMs = 900;
// The node sends changes once a second. After this long without one, nothing has changed.
const quietMs = 2_500;

/** The totals of the last ten seconds. */
export class Growth {
  private samples: { at: number; of: Counters }[] = [];

  /** Call it with each answer, and each second. */
  add(at: number, of: Counters): void {
    const last = this.samples.at(-1);
    // A repeated answer keeps the time of its arrival, or steady rates would jump.
    if (last && at - last.at < quietMs && JSON.stringify(last.of) === JSON.stringify(of))
      return;
    this.samples = [...this.samples.filter(x => at - x.at <= windowMs), { at, of }];
  }

  /** Per second. Unknown at first, and just after the counter has begun anew. */
  rate(name: string): number | undefined {
    const last = this.samples.at(-1);
    let first = last;
    for (const x of [...this.samples].reverse()) {
      if (!(x.of[name]! <= first!.of[name]!)) break; // Larger, or not there.
      first = x;
    }
    if (!last || !first || last.at - first.at < spanMinMs) return undefined;
    return ((last.of[name]! - first.of[name]!) * 1000) / (last.at - first.at);
  }
}
