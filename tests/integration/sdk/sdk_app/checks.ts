// What the scenario cannot express. It needs no node.
import assert from "node:assert/strict";
import { once } from "node:events";
import { Cluster } from "troupe-sdk/testing";
import { Book } from "./books.js";
import { BookCalls, BookClient } from "./books_troupe.js";
import { HallBase, HallClient } from "./tickets_troupe.js";

const ask = { name: "a", words: ["x"] };

async function notesAfter(act: (book: Book) => unknown): Promise<string[]> {
  const cluster = new Cluster([class extends Book {
    override async Do() {
      act(this);
      return { words: [] };
    }
  }]);
  await new BookClient(cluster).Do(ask);
  await cluster.advance();
  return (await new BookClient(cluster).Read(ask)).words;
}

async function aPromiseIsNoMessage() {
  const promise = Promise.resolve({}) as never;
  await assert.rejects(notesAfter((x) => x.notes = promise), /the state .*Promise/);
  const list = (reply: object) =>
    new HallClient(new Cluster([class extends HallBase { List() { return reply; } }])).List({});
  await assert.rejects(list({ bookings: [promise] }), /bookings in the reply .*Promise/);
  await assert.rejects(list({ next: { ta: "" } }), /next in the reply .*no field ta/);
}

async function lateChangesCountTogetherOrWarn() {
  const warned = once(process, "warning");
  const outcomes = new Set();
  for (let pauses = 0; pauses < 8; ++pauses)
    outcomes.add(String(await notesAfter(async (book) => {
      for (let i = 0; i < pauses; ++i) await null;
      book.notes.words.push("own");
      book.later(BookCalls.Note(ask));
    })));
  assert.deepEqual([...outcomes], ["own,x", "absent"]);
  assert.match(String(await warned), /Book.Do .*await each promise/);
}

async function twoAdvancesDoubleNoMessage() {
  const cluster = new Cluster([Book]);
  await new BookClient(cluster).Do({ name: "b", words: ["send a 1", "send a 2"] });
  await Promise.all([cluster.advance(), assert.rejects(cluster.advance(), /await it/)]);
  assert.deepEqual((await new BookClient(cluster).Read(ask)).words, ["1", "2"]);
}

await twoAdvancesDoubleNoMessage();
await aPromiseIsNoMessage();
await lateChangesCountTogetherOrWarn();
