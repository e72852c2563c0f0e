// Shares the one thread between methods and the network.
import { AsyncResource } from "node:async_hooks";

/** After this time, methods pause so that answers leave and cancellations arrive. */
export const sliceMs = 1;
/** A timer with a longer delay fires at once. */
export const timerMsMax = 2 ** 31 - 1;

const settled = Promise.resolve();
let loopCount = 0;
const behindLoops: (() => void)[] = [];

/** What `work` stores with `AsyncLocalStorage.enterWith` does not reach the methods after it. */
export function inOwnScope<T>(work: () => T): T {
  return new AsyncResource("troupe").runInAsyncScope(work);
}

/**
 * Runs `next` when all promises have settled that wait for no timer and no I/O. The loops of
 * `repeatAfterMicrotasks` end before that, because they hold the thread as a method does.
 */
export function afterMicrotasks(next: () => void): void {
  void settled.then(() => process.nextTick(runBehindLoops, next));
}

function runBehindLoops(next: () => void): void {
  if (loopCount > 0) behindLoops.push(AsyncResource.bind(next)); // Not in the loop's scope.
  else next();
}

/** Runs `round` whenever those promises have settled, until it returns false. */
export function repeatAfterMicrotasks(round: () => boolean): Promise<void> {
  ++loopCount;
  return new Promise((resolve, reject) => {
    const schedule = () => process.nextTick(run);
    function run(): void {
      try {
        if (round()) return void settled.then(schedule);
        resolve();
      } catch (error) {
        reject(error);
      }
      if (--loopCount === 0) behindLoops.splice(0).forEach(afterMicrotasks);
    }
    void settled.then(schedule);
  });
}
