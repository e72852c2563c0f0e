// Requests to the shop. Each of them is safe to repeat, so a node that dies costs only a moment.

const DEADLINE_MS = 5000; // For the shop. Longer than the failover of a shard.
const PATIENCE_MS = 120000; // For all attempts of a request, without the waiting room.

/** The shop has answered with no. After any other error, the request may have taken effect. */
export class Refusal extends Error {
  constructor({code, why}) {
    super(why ?? "the shop has refused this");
    this.code = code;
  }
}

/** `waiting` gets the place in the waiting room, and `delayed` a sentence. Null ends either. */
export const listeners = {waiting() {}, delayed() {}};

export const pause = (ms) => new Promise((done) => setTimeout(done, ms));

/** One attempt. The status is 0 if no answer has arrived. */
export async function attempt(path, body) {
  try {
    const response = await fetch(`api/${path}`, {
      method: body ? "POST" : "GET",
      headers: {"Accept": "application/json", "Connect-Timeout-Ms": DEADLINE_MS},
      body: body && JSON.stringify(body),
      signal: AbortSignal.timeout(DEADLINE_MS + 2000),
    });
    const isJson = response.headers.get("Content-Type")?.startsWith("application/json");
    return {
      status: response.status,
      json: isJson ? await response.json() : {},
      retryMs: 1000 * Number(response.headers.get("Retry-After")),
    };
  } catch {
    return {status: 0, json: {}, retryMs: 0};
  }
}

/** Returns the reply. With a body, it is a POST. */
export async function ask(path, body) {
  let since = performance.now();
  let hasWaited = false;
  let failures = 0;
  try {
    for (;;) {
      const {status, json, retryMs} = await attempt(path, body);
      if (status === 200) return json;
      if (status >= 400 && status < 500 && status !== 429) throw new Refusal(json);
      if (json.room) {
        hasWaited = true;
        since = performance.now();
        listeners.waiting(json);
      } else if (performance.now() - since > PATIENCE_MS) {
        throw new Error("the shop does not answer; try again later");
      } else {
        failures += 1;
        listeners.delayed(status === 429 ? "That was a lot at once. One moment…" : "Still trying…");
      }
      // At random, so that the visitors of a dead node do not all return at once.
      await pause((retryMs || Math.min(200 * 2 ** failures, 3000)) + 200 * Math.random());
    }
  } finally {
    if (hasWaited) listeners.waiting(null);
    if (failures) listeners.delayed(null);
  }
}
