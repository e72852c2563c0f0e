// Runs the scenario of a test with many seeds.
import type { ServiceClass } from "./service.js";
import { Cluster, type ClusterOptions } from "./testing_cluster.js";

const shownStepsMax = 300;

export interface SeedOptions extends Omit<ClusterOptions, "seed"> {
  /** A count of seeds from 1 on, or the seeds. The variable TROUPE_SEED overrides it. */
  seeds?: number | Iterable<number>;
}

export class SeedFailed extends Error {
  override name = "SeedFailed";

  constructor(readonly seed: number, steps: readonly string[], cause: unknown) {
    const lines = steps.map((x, i) => `${String(i + 1).padStart(5)}. ${x}`).slice(-shownStepsMax);
    super([`the seed ${seed} fails with ${cause}`, ...lines,
      `TROUPE_SEED=${seed} repeats this run`].join("\n"), { cause });
    // Not enumerable, or a test runner would print the steps twice.
    Object.defineProperty(this, "steps", { value: steps });
  }

  declare readonly steps: readonly string[];
}

function seedsOf(seeds: number | Iterable<number>): number[] {
  if (process.env.TROUPE_SEED) return [Number(process.env.TROUPE_SEED)];
  return typeof seeds === "number" ? Array.from({ length: seeds }, (_, i) => i + 1) : [...seeds];
}

/**
 * For each seed, runs `scenario` on a new cluster with faults. The invariant is checked after each
 * attempt of a message, and at the end. The first error becomes a `SeedFailed`.
 */
export async function checkSeeds(
  classes: ServiceClass[], scenario: (cluster: Cluster) => unknown,
  { seeds = 100, ...options }: SeedOptions = {},
): Promise<void> {
  const chosen = seedsOf(seeds);
  if (chosen.length === 0) throw new RangeError("checkSeeds() needs at least one seed");
  for (const seed of chosen) {
    const cluster = new Cluster(classes, { ...options, seed });
    try {
      await scenario(cluster);
      await cluster.checkInvariant();
    } catch (error) {
      throw new SeedFailed(seed, cluster.steps, error);
    }
  }
}
