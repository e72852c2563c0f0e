// What the conformance suite cannot say about a worker: its order of work, limits and gRPC.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { on, once } from "node:events";
import { writeFileSync } from "node:fs";
import * as http2 from "node:http2";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { create, fromBinary, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { attemptsMax } from "./node_modules/troupe-sdk/dist/attempts.js";
import * as wire from "./node_modules/troupe-sdk/dist/troupe/entity_code_pb.js";
import { ResultSchema, StepSchema, TreeSchema } from "./probe_pb.js";

type Chain = MessageInitShape<typeof wire.ChainSchema>;

const port = process.argv[2];
const mebibyte = 1 << 20;
const step = (verb: string, word = "") => toBinary(StepSchema, create(StepSchema, { verb, word }));
const stateOf = (size: number) =>
  toBinary(TreeSchema, create(TreeSchema, { data: new Uint8Array(size) }));
const turn = (verb: string, word = "", more = {}) =>
  ({ service: "probe.Probe", method: "Do", request: step(verb, word), ...more });
const release = (file: string) => writeFileSync(file, "");

function frame(message: Uint8Array, flag = 0): Buffer {
  const prefix = Buffer.of(flag, 0, 0, 0, 0);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

async function connect(): Promise<http2.ClientHttp2Session> {
  for (;; await sleep(20)) {
    const session = http2.connect(`http://127.0.0.1:${port}`).on("error", () => {});
    if (await once(session, "connect").catch(() => false)) return session;
  }
}

function request(session: http2.ClientHttp2Session, path: string, headers = {}) {
  const stream = session.request(
    { ":method": "POST", ":path": path, "content-type": "application/grpc", ...headers });
  const fields: http2.IncomingHttpHeaders = {};
  for (const event of ["response", "trailers"]) stream.on(event, (x) => Object.assign(fields, x));
  return { stream: stream.on("error", () => {}), fields };
}

async function call(session: http2.ClientHttp2Session, body: Buffer, headers = {}) {
  const { stream, fields } = request(session, "/probe.Plain/Do", headers);
  const chunks: Buffer[] = [];
  stream.on("data", (x: Buffer) => chunks.push(x)).end(body);
  await once(stream, "end");
  const { text } = fromBinary(ResultSchema, Buffer.concat(chunks).subarray(5));
  return { status: Number(fields["grpc-status"]), text, fields };
}

const runs = async (session: http2.ClientHttp2Session) =>
  Number((await call(session, frame(step("runs")))).text);

function textOf({ outcome }: wire.Answer): string {
  if (outcome.case !== "effects") return String(outcome.case);
  return outcome.value.failure?.code ?? fromBinary(ResultSchema, outcome.value.reply).text;
}

/** Plays a node. It reads only while a test waits for it. */
class Turns {
  readonly call;
  readonly sizes: number[] = [];
  begun = 0;
  readonly #answers: wire.Answer[] = [];
  readonly #readable;
  #data = Buffer.of();

  constructor(session: http2.ClientHttp2Session) {
    this.call = request(session, "/troupe.entities.v1.EntityStream/Run");
    this.#readable = on(this.call.stream, "readable");
  }

  send(chains: Chain[], effectsBytesMax = 0): this {
    const batch = create(wire.BatchSchema, { chains, effectsBytesMax });
    this.call.stream.write(frame(toBinary(wire.BatchSchema, batch)));
    return this;
  }

  async readMessage(): Promise<void> {
    while (this.#data.length < 5 || this.#data.length < 5 + this.#data.readUInt32BE(1)) {
      const chunk = this.call.stream.read();
      if (chunk) this.#data = Buffer.concat([this.#data, chunk]);
      else await this.#readable.next();
    }
    const end = 5 + this.#data.readUInt32BE(1);
    const { answers, begun } = fromBinary(wire.AnswersSchema, this.#data.subarray(5, end));
    this.#data = this.#data.subarray(end);
    this.sizes.push(end);
    this.#answers.push(...answers);
    this.begun = begun || this.begun;
  }

  async texts(count: number): Promise<string[]> {
    while (this.#answers.length < count) await this.readMessage();
    return this.#answers.splice(0, count).map(textOf);
  }

  async status(): Promise<number> {
    await this.#readable.return!();
    await once(this.call.stream.resume(), "end");
    return Number(this.call.fields["grpc-status"]);
  }
}

type Check = (session: http2.ClientHttp2Session, stop: () => Promise<unknown[]>) => Promise<void>;

function withWorker(name: string, check: Check): void {
  test(name, { timeout: 60_000 }, async (context) => {
    const options = JSON.stringify({ app: "probe", host: "localhost", launcherPid: process.pid });
    const worker = spawn(process.execPath, ["node_modules/troupe-sdk/dist/worker_main.js", options],
      { env: { ...process.env, PORT: port }, stdio: "inherit" });
    const exit = once(worker, "exit");
    context.after(() => (worker.kill("SIGKILL"), exit));
    await check(await connect(), () => (worker.kill(), exit));
  });
}

writeFileSync("probe.worker.mjs", 'export * from "./probe.js";');

withWorker("an answer leaves before a method blocks, and a waiting one delays none", async (to) => {
  const [waited, blocked] = [randomUUID(), randomUUID()];
  const turns = new Turns(to);
  turns.send([{ id: 1, turns: [turn("a"), turn("wait", waited), turn("b")] }]);
  assert.deepEqual(await turns.texts(1), ["a"]);
  turns.send([{ id: 4, turns: [turn("wait", waited)] }]);
  while (turns.begun < 4) await turns.readMessage();
  // The first of these turns shows that the method can be slow.
  turns.send([{ id: 5, turns: [turn("spend", "5")] }, { id: 6, turns: [turn("block", blocked)] }]);
  assert.deepEqual(await turns.texts(1), ["spend"]);
  release(blocked);
  assert.deepEqual(await turns.texts(1), ["block"]);
  release(waited);
  assert.deepEqual((await turns.texts(3)).sort(), ["b", "waited", "waited"]);
});

withWorker("turns and calls whose time is over do not begin", async (to) => {
  const late = turn("late", "", { timeoutMs: 5 });
  const turns = new Turns(to).send([{ id: 1, turns: [turn("spend", "20"), late, turn("next")] }]);
  assert.deepEqual(await turns.texts(3), ["spend", "skipped", "skipped"]);
  assert.equal((await call(to, frame(step("late")), { "grpc-timeout": "1n" })).status, 4);
  assert.equal(await runs(to), 1);
  assert.equal((await call(to, frame(step("wait", "never")), { "grpc-timeout": "9m" })).status, 4);
});

withWorker("no failure, large answer or late change alters a kept state", async (to) => {
  for (const size of [1, 5000]) {
    const turns = new Turns(to).send([{ id: 1, keep: true, turns: [
      turn("a", "", { state: stateOf(size) }), turn("spoil"), turn("fail", "no"),
      turn("reply", "9000"), turn("b"),
    ] }], 8000);
    assert.deepEqual(await turns.texts(5), ["a", "", "no", "too_large", "b"]);
    turns.send([{ id: 6, turns: [turn("spoil")] }, { id: 7, keptState: 5, turns: [turn("read")] }]);
    assert.deepEqual(await turns.texts(2), ["", "0,1"]);
  }
});

withWorker("kept states belong to their stream, and share a limit", async (to) => {
  const [first, second] = [new Turns(to), new Turns(to)];
  const keeping = (id: number, size: number) =>
    [{ id, keep: true, turns: [turn("read", "", { state: stateOf(size) })] }];
  const taking = (id: number, keptState: number) => [{ id, keptState, turns: [turn("found")] }];
  await first.send(keeping(1, 1)).send(keeping(2, 1)).texts(2);
  assert.deepEqual(await second.send(taking(2, 1)).texts(1), ["skipped"]);
  assert.deepEqual(await first.send(taking(3, 1)).texts(1), ["found"]);
  for (let id = 3; id < 10; ++id) await second.send(keeping(id, 3 * mebibyte)).texts(1);
  assert.deepEqual(await first.send(taking(4, 2)).texts(1), ["skipped"]);
  assert.deepEqual(await second.send(taking(10, 9)).texts(1), ["found"]);
});

withWorker("a node that does not read stops the work, and messages stay small", async (to) => {
  const count = 30;
  const turns = new Turns(to).send(
    Array.from({ length: count }, (_, i) => ({ id: i + 1, turns: [turn("reply", "400000")] })));
  const other = await connect();
  for (let i = 0; i < 2 * count; ++i) assert(await runs(other) < count / 2);
  await turns.texts(count);
  assert(Math.max(...turns.sizes) < mebibyte + 20);
});

withWorker("unknown names are exceptions, and bad input ends a stream", async (to) => {
  const odd = [turn("throw"), turn("a", "", { method: "None" }), turn("a", "", { service: "None" }),
    turn("a", "", { service: "probe.Plain" }), turn("a", "", { state: Uint8Array.of(0xff) })];
  const turns = new Turns(to).send(odd.map((x, i) => ({ id: i + 1, turns: [x] })));
  assert.deepEqual(await turns.texts(odd.length), odd.map(() => "exception"));
  turns.call.stream.write(frame(Uint8Array.of(0xff)));
  assert.equal(await turns.status(), 13);
});

withWorker("SIGTERM finishes what has begun, and begins nothing else", async (to, stop) => {
  const file = randomUUID();
  const plain = call(to, frame(step("wait", file)));
  const turns = new Turns(to).send([{ id: 1, turns: [turn("wait", file), turn("b")] }]);
  while (await runs(to) < 2);
  const exit = stop();
  await once(to, "goaway");
  turns.send([{ id: 3, turns: [turn("c")] }]);
  release(file);
  assert.deepEqual(await turns.texts(2), ["waited", "b"]);
  assert.equal(await turns.status(), 14);
  assert.equal(turns.begun, 1);
  assert.equal((await plain).text, "waited");
  assert.deepEqual(await exit, [0, null]);
});

const asMessage = (id: string, time = "1H") => (
  { "idempotency-key": id, "troupe-from": "test.Sender", "grpc-timeout": time });
const outcomeOf = ({ status, fields }: Awaited<ReturnType<typeof call>>) =>
  [status, fields["troupe-code"]];

withWorker("no attempt of a message begins while an earlier one runs", async (to) => {
  const [file, id] = [randomUUID(), frame(step("id"))];
  const first = request(to, "/probe.Plain/Do", asMessage("m")).stream;
  first.end(frame(step("wait", file)));
  while (await runs(to) < 1);
  first.close(http2.constants.NGHTTP2_CANCEL);
  assert.deepEqual(outcomeOf(await call(to, id, asMessage("m"))), [14, "busy"]);
  assert.equal((await call(to, id, asMessage("other"))).text, "other");
  assert.equal((await call(to, id)).text, "");
  release(file);
  while ((await call(to, id, asMessage("m"))).text !== "m");
});

withWorker("a retry times out while an attempt hangs beyond its deadline", async (to) => {
  const hang = frame(step("hang"));
  assert.equal((await call(to, hang, asMessage("m", "1S"))).status, 4);
  // The worker's timer may fire a moment before its clock shows the deadline.
  let outcome: ReturnType<typeof outcomeOf>;
  do outcome = outcomeOf(await call(to, hang, asMessage("m", "1S")));
  while (outcome[1] === "busy");
  assert.deepEqual(outcome, [4, "deadline_exceeded"]);
  assert.equal(await runs(to), 1);
});

withWorker("a worker that is full of messages still answers calls and checks", async (to) => {
  for (let count = 0; count < attemptsMax;) {
    do request(to, "/probe.Plain/Do", asMessage(String(count))).stream.end(frame(step("hang")));
    while (++count % 500 > 0);
    while (await runs(to) < count);
  }
  assert.deepEqual(outcomeOf(await call(to, frame(step("a")), asMessage("more"))), [14, "busy"]);
  const health = { ":path": "/grpc.health.v1.Health/Check" };
  assert.equal((await call(to, frame(Buffer.of()), health)).status, 12);
});

withWorker("SIGTERM waits for each message until its deadline", async (to, stop) => {
  const file = randomUUID();
  const slow = call(to, frame(step("wait", file)), asMessage("slow"));
  const hung = call(to, frame(step("hang")), asMessage("hung", "6S"));
  while (await runs(to) < 2);
  const exit = stop();
  await once(to, "goaway");
  void stop();
  assert.equal((await hung).status, 4);
  release(file);
  assert.equal((await slow).text, "waited");
  assert.deepEqual(await exit, [0, null]);
});

withWorker("a plain service speaks gRPC", async (to) => {
  const headers = { "caller": "me", "lane": "7", "te": "trailers", "a-bin": "AA", "cookie": "c" };
  assert.equal((await call(to, frame(step("context")), headers)).text, '["me",{"lane":"7"}]');
  const { status, fields } = await call(to, frame(step("fail", "zu spät")));
  assert.deepEqual([status, fields["troupe-code"], fields["grpc-message"]],
    [9, "zu%20sp%C3%A4t", "100%20%25%20f%C3%BCr%20%EF%BF%BD"]);
  const [good, large] = [frame(step("a")), new Uint8Array(4 * mebibyte + 1)];
  const gzip = { "grpc-encoding": "gzip" };
  for (const [expected, body, more] of [
    [0, frame(gzipSync(step("a")), 1), gzip], [8, frame(gzipSync(large), 1), gzip],
    [13, frame(step("a"), 1), gzip], [12, frame(step("a"), 1), { "grpc-encoding": "lz4" }],
    [8, frame(large), {}], [13, frame(Uint8Array.of(0xff)), {}], [13, good.subarray(0, 6), {}],
    [12, Buffer.of(), {}], [12, Buffer.concat([good, good]), {}], [13, frame(step("throw")), {}],
    [14, frame(step("fail", "busy")), {}], [12, good, { ":path": "/grpc.health.v1.Health/Check" }],
    [0, good, { "grpc-timeout": "99999999H" }],
  ] as const) assert.equal((await call(to, body, more)).status, expected);
  assert.equal((await call(to, good, { "content-type": "text/plain" })).fields[":status"], 415);
});

withWorker("a method that is not async keeps what its callbacks change at once", async (to) => {
  const turns = new Turns(to).send([{ id: 1, turns: [turn("callbacks"), turn("read")] }]);
  assert.deepEqual(await turns.texts(2), ["", "1,2"]);
});

withWorker("effects that cannot be encoded fail only their turn", async (to) => {
  const turns = new Turns(to)
    .send([{ id: 1, turns: [turn("expire", "1e30")] }, { id: 2, turns: [turn("a")] }]);
  assert.deepEqual(await turns.texts(2), ["exception", "a"]);
});

withWorker("a method does not see what an earlier one has put in AsyncLocalStorage", async (to) => {
  const enter = turn("enter", "ann");
  const turns = new Turns(to).send([{ id: 1, turns: [enter, enter] }, { id: 3, turns: [enter] }]);
  assert.deepEqual(await turns.texts(3), ["nobody", "nobody", "nobody"]);
  const calls = Array.from({ length: 20 }, () => call(to, frame(enter.request)));
  for (const { text } of await Promise.all(calls)) assert.equal(text, "nobody");
});
