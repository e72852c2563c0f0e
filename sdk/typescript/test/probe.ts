// The app that worker_test.ts runs.
import { AsyncLocalStorage } from "node:async_hooks";
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { create } from "@bufbuild/protobuf";
import { Failure, messageIdOf } from "troupe-sdk";
import { type Step, type Tree, TreeSchema } from "./probe_pb.js";
import { PlainBase, ProbeBase } from "./probe_troupe.js";

const patienceMs = 60_000;
const user = new AsyncLocalStorage<string>();
let runs = 0;
let saved: Tree[] = [];

function block(until: () => boolean): void {
  for (const end = Date.now() + patienceMs; !until();)
    if (Date.now() > end) throw new Error("the test has not gone on");
    else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
}

async function wait(file: string): Promise<{ text: string }> {
  while (!existsSync(file)) await sleep(2);
  return { text: "waited" };
}

function act({ verb, word }: Step) {
  if (verb === "runs") return { text: String(runs) };
  ++runs;
  const startMs = Date.now();
  if (verb === "block") block(() => existsSync(word));
  if (verb === "spend") block(() => Date.now() > startMs + Number(word));
  if (verb === "wait") return wait(word);
  if (verb === "enter") {
    const text = user.getStore() ?? "nobody";
    user.enterWith(word);
    return { text };
  }
  if (verb === "fail") throw new Failure(word, "100 % für \ud800");
  if (verb === "throw") throw Object.create(null);
  return { text: verb === "reply" ? "x".repeat(Number(word)) : verb };
}

export class Probe extends ProbeBase {
  tree = this.state(TreeSchema);

  Do(step: Step) {
    if (step.verb === "read") return { text: this.tree.children.map((x) => x.small).join() };
    if (step.verb === "spoil") {
      for (const x of saved) x.small = -1;
      return {};
    }
    if (step.verb === "callbacks") {
      [1, 2].forEach(async (x) => this.tree.children.push(create(TreeSchema, { small: await x })));
      return {};
    }
    if (step.verb === "expire") this.setExpiry(Number(step.word));
    this.tree.children.push(create(TreeSchema, { small: this.tree.children.length }));
    saved = [...this.tree.children];
    return act(step);
  }
}

export class Plain extends PlainBase {
  Do(step: Step) {
    if (step.verb === "id") return { text: messageIdOf(this) };
    if (step.verb === "hang") return new Promise<never>(() => ++runs);
    if (step.verb !== "context") return act(step);
    return { text: JSON.stringify([this.caller, this.attachments]) };
  }
}
