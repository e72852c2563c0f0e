// The app of scenario.py. books.py does the same.
import assert from "node:assert";
import { create } from "@bufbuild/protobuf";
import { Failure } from "troupe-sdk";
import { type Ask, AskSchema, ToldSchema } from "./books_pb.js";
import { BookBase, BookCalls, BookClient, DeskBase, LogBase } from "./books_troupe.js";

export class Book extends BookBase {
  notes = this.state(ToldSchema);
  entries = this.rows("entry", ToldSchema);

  Note(ask: Ask) {
    const failed = this.failedMessage;
    this.notes.words.push(...(failed ? [failed.method, failed.failure.code] : ask.words));
    return this.notes;
  }

  Read() { return this.exists ? this.notes : { words: ["absent"] }; }

  Watch() { return this.Read(); }

  async Do(ask: Ask) {
    const words = [];
    for (const step of ask.words) {
      if (step === "misreply") return ask as never;
      words.push(...(await this.step(...step.split(" ")) ?? []));
    }
    return { words };
  }

  async step(verb = "", word = "", number = "0"): Promise<string[] | void> {
    const note = { name: this.key, words: [word] };
    switch (verb) {
      case "assign": return void (this.notes = create(ToldSchema, { words: [word] }));
      case "put": return this.entries.put(word, { words: +number ? [number] : [] });
      case "drop": return this.entries.erase(word);
      case "get": return this.entries.getMany([...word]).map((x) => x?.words.join() ?? "None");
      case "list": return [...this.allKeys(word.replace("*", ""), +number)];
      case "fail": throw new Failure(word, "as asked");
      case "throw": throw new Error("as asked");
      case "send": return this.later(BookCalls.Note({ name: word, words: [number] }));
      case "saga": return this.later(BookCalls.Do({ name: "other", words: [`fail ${word}`] }),
        { onFailure: BookCalls.Note(note) });
      case "timer":
        return this.later(BookCalls.Note(note), { delayMs: +number * 1000, name: word[0] });
      case "cancel": return this.cancelTimer(word);
      case "publish": return this.publish(AskSchema, note);
      case "erase": return this.erase();
      case "expire": return this.setExpiry(+word * 1000);
      case "keep": return this.cancelExpiry();
      case "cycle":
        return (await new BookClient(this.connection).Read(note, { timeoutMs: 200 })).words;
      case "call":
        return (await new BookClient(this.connection)[word as "Read"]({ name: "a" })).words;
    }
  }

  *allKeys(prefix: string, count: number) {
    let cursor = "";
    do {
      const page = this.entries.list(prefix, cursor, count);
      assert(page.items.length <= count);
      yield* page.items.map(([key]) => key);
      cursor = page.next;
    } while (cursor);
  }
}

export class Log extends LogBase {
  lines = this.state(ToldSchema);

  On(ask: Ask) {
    this.lines.words.push(...ask.words, this.caller, this.attachments.lane!);
    return {};
  }

  Read() { return this.lines; }
}

export class Desk extends DeskBase {
  Forward(ask: Ask) {
    if (!ask.name) throw new Failure(ask.words[0]);
    return new BookClient(this.connection).Do(ask);
  }

  async Keys() {
    const books = new BookClient(this.connection);
    const pages = [await books.keys("", 2)];
    while (pages[0].next) pages.unshift(await books.keys(pages[0].next, 2));
    return { words: pages.flatMap((x) => x.items).sort() };
  }
}
