// The rows of an entity. Their names are NAME/KEY, as in C++.
import type { DescMessage, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import { encode, Failure, type Page, parse } from "./calls.js";
import type { Run } from "./turn.js";

/** Nodes sort by UTF-8, and JavaScript by UTF-16. */
export const byBytes = (a: string, b: string): number => Buffer.from(a).compare(Buffer.from(b));

// A cursor has the last name that was listed, and the node's cursor. The name decides on which
// page a row appears that the method has written but not yet stored.
const cursorOf = (after: string, ofNode: string) =>
  `${Buffer.from(after).toString("hex")}.${ofNode}`;

function parseCursor(cursor: string): [string, string] {
  const parts = /^((?:[0-9a-f]{2})*)\.(.*)$/s.exec(cursor || ".");
  if (!parts) throw new Failure("invalid_argument", "the cursor is not from this listing");
  return [Buffer.from(parts[1], "hex").toString(), parts[2]];
}

/** Reads see the method's own changes. Each read of stored rows runs the method again. */
export class Rows<S extends DescMessage> {
  constructor(private run: Run, private family: string, private schema: S) {}

  get(key: string): MessageShape<S> | undefined {
    return this.getMany([key])[0];
  }

  getMany(keys: string[]): (MessageShape<S> | undefined)[] {
    const names = keys.map((x) => this.family + x);
    return this.run.checked().read(names).map((x) => x && parse(this.schema, x));
  }

  put(key: string, row: MessageInitShape<S>): void {
    const name = this.family + key;
    this.run.checked().written.set(name, encode(this.schema, row, `the row ${name}`));
  }

  erase(key: string): void {
    this.run.checked().written.set(this.family + key, undefined);
  }

  /** Pairs of key and row, in the order of the keys. */
  list(prefix = "", cursor = "", count = 100): Page<[string, MessageShape<S>]> {
    count ||= 100;
    const [after, start] = parseCursor(cursor);
    const page = this.run.checked().page(this.family + prefix, start, count);
    const last = [after, page.rows.at(-1)?.name ?? ""].sort(byBytes)[1];
    const rows =
      new Map([...page.rows.map((x) => [x.name, x.value] as const), ...this.run.written]);
    const names = [...rows.keys()]
      .filter((x) => rows.get(x) && x.startsWith(this.family + prefix))
      .filter((x) => byBytes(x, after) > 0 && (byBytes(x, last) <= 0 || !page.next))
      .sort(byBytes);
    return {
      items: names.slice(0, count)
        .map((x) => [x.slice(this.family.length), parse(this.schema, rows.get(x)!)]),
      next: names.length > count // The next page begins within this page of the node.
        ? cursorOf(names[count - 1], start)
        : page.next && cursorOf(last, page.next),
    };
  }
}
