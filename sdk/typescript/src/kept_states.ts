// The states that a worker keeps for the next chains of their entities.
import { parsedBytesMin, type State } from "./state.js";

const keptBytesMax = 16 << 20;
// Of those, this many stay parsed, which takes three to ten times as much memory.
const parsedBytesMax = 4 << 20;
const entryBytes = 400;

/** Drops its oldest entries. A state is used only once, so they are the least recently used. */
class Shelf {
  readonly #states = new Map<number, State>();
  #bytes = 0;

  constructor(readonly bytesMax: number) {}

  put(key: number, state: State): void {
    this.take(key);
    this.#states.set(key, state);
    this.#bytes += state.bytes.length + entryBytes;
    if (this.#bytes <= this.bytesMax) return;
    // Many at once, because a Map finds its first entry slowly after many deletions.
    for (const oldest of this.#states.keys()) {
      if (this.#bytes <= 0.9 * this.bytesMax) break;
      this.take(oldest)!.shrink();
    }
  }

  take(key: number): State | undefined {
    const state = this.#states.get(key);
    if (state && this.#states.delete(key)) this.#bytes -= state.bytes.length + entryBytes;
    return state;
  }

  dropRange(begin: number, end: number): void {
    for (const key of this.#states.keys()) if (begin <= key && key < end) this.take(key);
  }
}

const idCount = 2 ** 32;
const all = new Shelf(keptBytesMax);
const parsed = new Shelf(parsedBytesMax);
const usedBases = new Set<number>();

/** Those of one stream. All streams share the limits. */
export class KeptStates {
  #base = 0;

  constructor() {
    while (usedBases.has(this.#base)) this.#base += idCount;
    usedBases.add(this.#base);
  }

  put(id: number, state: State): void {
    all.put(this.#base + id, state);
    if (state.bytes.length < parsedBytesMin) state.shrink();
    else parsed.put(this.#base + id, state);
  }

  take(id: number): State | undefined {
    parsed.take(this.#base + id);
    return all.take(this.#base + id);
  }

  /** Call it once, and nothing after it, because another stream gets these keys. */
  close(): void {
    for (const shelf of [all, parsed]) shelf.dropRange(this.#base, this.#base + idCount);
    usedBases.delete(this.#base);
  }
}
