// The seeded faults find common mistakes, and leave correct code alone.
import assert from "node:assert/strict";
import { test } from "node:test";
import { checkSeeds, Cluster, type ClusterView, SeedFailed } from "troupe-sdk/testing";
import { charge, classesOf, type Code, own } from "./trip.js";
import { TripCalls, TripClient } from "./trip_troupe.js";

const logOf = async (cluster: ClusterView) => (await new TripClient(cluster).Read(own)).text;

async function failureOf(run: Promise<void>): Promise<SeedFailed> {
  const error = await run.then(() => "no seed has failed", (x: unknown) => x);
  assert(error instanceof SeedFailed, String(error));
  return error;
}

function payOnce(usesKey: boolean, seeds?: number[]): Promise<void> {
  let charges: string[] = [];
  const classes = classesOf({
    Book: async (flow) => (await flow.step("pay", charge("a"))).text,
    Charge(text, id) {
      if (!usesKey || !charges.includes(id)) charges.push(id);
      return text;
    },
  });
  return checkSeeds(classes, async (cluster) => {
    charges = [];
    const trip = new TripClient(cluster);
    await trip.Book(own);
    await trip.Result(own);
    assert.equal(charges.length, 1, "the card is charged once");
  }, { seeds });
}

/** `Failed` is the timer that gives up on the payment. */
function payInTime(isCareful: boolean): Promise<void> {
  const classes = classesOf({
    Do(x) {
      x.later(charge("a"), { onReply: TripCalls.Replied(own) });
      x.later(TripCalls.Failed(own), { delayMs: 60_000, name: "limit" });
    },
    Replied(x) {
      x.cancelTimer("limit");
      x.log.text += isCareful && x.log.text ? ", refunded" : "shipped";
    },
    Failed: (x) => x.log.text += "released",
  });
  return checkSeeds(classes, async (cluster) => {
    await new TripClient(cluster).Do(own);
    await cluster.advance(3600_000);
    assert.notEqual(await logOf(cluster), "");
  }, { async invariant(cluster) {
    assert.match(await logOf(cluster), /^(shipped|released(, refunded)?)?$/);
  } });
}

/** The different results of 50 seeds. */
async function outcomesOf(code: Code, read = logOf): Promise<string[]> {
  const found = new Set<string>();
  await checkSeeds(classesOf(code), async (cluster) => {
    await new TripClient(cluster).Do(own);
    await cluster.advance(3600_000);
    found.add(await read(cluster));
  }, { seeds: 50 });
  return [...found].sort();
}

test("a charge without an idempotency key is found, and its seed repeats it", async () => {
  const { seed, steps, message } = await failureOf(payOnce(false));
  assert.match(message, /charged once[^]*\d\. .*Charge .*its reply is lost[^]*TROUPE_SEED=\d+/);
  assert.deepEqual((await failureOf(payOnce(false, [seed]))).steps, steps);
  await payOnce(true);
});

test("a race between a timer and a reply is found", async () => {
  assert.match((await failureOf(payInTime(false))).message, /releasedshipped/);
  await payInTime(true);
});

test("messages between two entities keep their order, and others do not", async () => {
  const Replied: Code["Replied"] = (x) => x.log.text += "1";
  const Failed: Code["Failed"] = (x) => x.log.text += "2";
  const sending = (delayMs?: number): Code => ({ Replied, Failed, Do(x) {
    x.later(TripCalls.Replied(own), { delayMs });
    x.later(TripCalls.Failed(own), { delayMs });
  } });
  assert.deepEqual(await outcomesOf(sending()), ["12"]);
  assert.deepEqual(await outcomesOf(sending(0)), ["12", "21"]);
});

test("a turn may run again, but counts once", async () => {
  let runs = 0;
  const read = async (x: ClusterView) => `${await logOf(x)} in ${[runs, runs = 0][0]}`;
  assert.deepEqual(await outcomesOf({ Do: (x) => (++runs, x.log.text += "x") }, read),
    ["x in 1", "x in 2"]);
});

test("a timer may be late, but never early", async () => {
  const startMs = new Cluster([]).nowMs;
  const times = await outcomesOf({
    Do: (x) => x.later(TripCalls.Failed(own), { delayMs: 1000 }),
    Failed: (x) => x.log.text = String(x.nowMs - startMs),
  });
  assert(times.length > 1);
  assert.equal(Math.min(...times.map(Number)), 1000);
});
