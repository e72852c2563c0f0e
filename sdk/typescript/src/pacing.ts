// Shares the one thread between methods and the network.

/** After this time, methods pause so that answers leave and cancellations arrive. */
export const sliceMs = 1;

/** Runs `next` when all promises have settled that wait for no timer and no I/O. */
export function afterMicrotasks(next: () => void): void {
  void Promise.resolve().then(() => process.nextTick(next));
}
