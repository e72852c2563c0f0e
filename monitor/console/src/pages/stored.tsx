// What apps have stored: entities with their states and rows, and tables.
import { useEffect, useState } from "preact/hooks";
import { get, read, type Command } from "../api";
import { Field } from "../fields";
import { bytes, count } from "../format";
import { Facts, Missing, Section, to } from "../parts";
import { go } from "../route";
import { Table } from "../table";
import type { StoredName, StoredPage, StoredValue } from "../types";

const previewMax = 120;

/** Asks once for each `id`. Users' data can be large, so it is not kept up to date. */
export function useAnswer<T>(ask: () => Promise<T>, id: string) {
  const [got, setGot] = useState<{ id: string; value?: T; failure?: string }>();
  useEffect(() => {
    let wanted = true;
    ask().then(
      value => wanted && setGot({ id, value }),
      (why: Error) => wanted && setGot({ id, failure: why.message }),
    );
    return () => {
      wanted = false;
    };
  }, [id]);
  return got?.id === id ? got : { value: undefined, failure: undefined };
}

export function Stored({ words: [kind, name, key] }: { words: string[] }) {
  if (!name) return <Names />;
  const isTable = kind === "table";
  const list = to("stored", isTable ? "table" : "entity", name);
  const under = (x: string) => `${list}/${encodeURIComponent(x)}`;
  return (
    <>
      <p class="path">
        <a href={to("stored")}>Stored</a>
        {key !== undefined && (
          <>
            {" / "}
            <a href={list}>{name}</a>
          </>
        )}
      </p>
      <h1 class="what">{key ?? name}</h1>
      {key === undefined ? (
        <>
          <Ask name="Key" verb="Open" done={x => x && go(under(x))} />
          <Pages
            title={isTable ? "Rows" : "Entities"}
            of={{ name: isTable ? "table" : "stored", args: [name] }}
            byPrefix={isTable}
            linkOf={under}
          />
        </>
      ) : (
        <>
          <One
            title={isTable ? "Row" : "State"}
            of={{ name: isTable ? "table" : "state", args: [name, key] }}
          />
          {!isTable && (
            <Pages title="Rows" of={{ name: "rows", args: [name, key] }} byPrefix />
          )}
        </>
      )}
    </>
  );
}

function Names() {
  const { value, failure } = useAnswer(() => get<StoredName[]>("stored"), "");
  return (
    <>
      <h1>Stored</h1>
      <p class="lead">The entities and tables of apps. Only operators can open them.</p>
      <section>
        {value ? (
          <Table<StoredName>
            rows={value}
            what="names"
            empty="No program has declared entities or tables."
            id={x => `${x.kind} ${x.name}`}
            text={x => x.name}
            columns={[
              {
                name: "Name",
                cell: x => <a href={to("stored", x.kind, x.name)}>{x.name}</a>,
                value: x => x.name,
              },
              { name: "Kind", cell: x => x.kind, value: x => x.kind },
            ]}
          />
        ) : (
          <Missing failure={failure} />
        )}
      </section>
    </>
  );
}

interface AskProps {
  name: string;
  verb: string;
  done(x: string): void;
}

export function Ask({ name, verb, done }: AskProps) {
  const [typed, setTyped] = useState("");
  return (
    <form
      class="form"
      onSubmit={e => {
        e.preventDefault();
        done(typed);
      }}
    >
      <Field name={name} value={typed} set={setTyped} />
      <button type="submit">{verb}</button>
    </form>
  );
}

function One({ title, of }: { title: string; of: Command }) {
  const [round, setRound] = useState(0);
  const { value, failure } = useAnswer(() => read<StoredValue>(of), String(round));
  return (
    <Section
      title={title}
      aside={
        <button type="button" onClick={() => setRound(round + 1)}>
          Read again
        </button>
      }
    >
      {value ? (
        <>
          <Facts
            of={[
              ["Version", value.version],
              ["Size", bytes(value.size)],
            ]}
          />
          <Whole of={value} />
        </>
      ) : (
        <Missing failure={failure} />
      )}
    </Section>
  );
}

const Whole = ({ of }: { of: StoredValue }) => (
  <>
    {of.problem && <p class="refusal">Not shown as JSON: {of.problem}</p>}
    <pre class="answer">{of.hex ?? JSON.stringify(of.value, null, 2)}</pre>
  </>
);

function Preview({ of }: { of: StoredValue }) {
  const text = of.hex ?? JSON.stringify(of.value);
  if (!of.problem && text.length <= previewMax) return <code class="what">{text}</code>;
  return (
    <details>
      <summary>
        <code class="what">{of.problem ?? text.slice(0, previewMax) + "…"}</code>
      </summary>
      <Whole of={of} />
    </details>
  );
}

interface TurnsProps {
  cursors: string[];
  next?: string;
  turn(cursors: string[]): void;
}

/** The buttons of a list that comes in pages. */
export const Turns = ({ cursors, next, turn }: TurnsProps) => (
  <>
    <button type="button" onClick={() => turn(cursors)}>
      Read again
    </button>
    <button
      type="button"
      disabled={cursors.length === 1}
      onClick={() => turn(cursors.slice(0, -1))}
    >
      Previous
    </button>
    <button type="button" disabled={!next} onClick={() => turn([...cursors, next!])}>
      Next
    </button>
  </>
);

interface PagesProps {
  title: string;
  of: Command;
  byPrefix: boolean;
  linkOf?(key: string): string;
}

function Pages({ title, of, byPrefix, linkOf }: PagesProps) {
  // `cursors` are those of all pages up to the shown one.
  const [place, setPlace] = useState({ prefix: "", cursors: [""], round: 0 });
  const { prefix, cursors, round } = place;
  const { value, failure } = useAnswer(
    () => read<StoredPage>({ ...of, flags: { prefix, cursor: cursors.at(-1)! } }),
    JSON.stringify(place),
  );
  const turn = (next: string[]) => setPlace({ prefix, cursors: next, round: round + 1 });
  return (
    <Section
      title={title}
      note={`page ${count(cursors.length)}`}
      aside={<Turns cursors={cursors} next={value?.next} turn={turn} />}
    >
      {byPrefix && (
        <Ask
          name="Key begins with"
          verb="Find"
          done={x => setPlace({ prefix: x, cursors: [""], round: round + 1 })}
        />
      )}
      {value ? (
        <Table<StoredValue>
          rows={value.items}
          what="items"
          empty={value.next ? "Nothing on this page, but more follows." : "Nothing."}
          id={x => `${x.key_hex} ${x.key}`}
          columns={[
            { name: "Key", cell: x => <Key of={x} linkOf={linkOf} /> },
            { name: "Version", cell: x => x.version, numeric: true, minor: true },
            { name: "Size", cell: x => bytes(x.size), numeric: true, minor: true },
            { name: "Value", cell: x => <Preview of={x} /> },
          ]}
        />
      ) : (
        <Missing failure={failure} />
      )}
    </Section>
  );
}

// An address can have neither an empty key, nor one that is no text.
function Key({ of, linkOf }: { of: StoredValue; linkOf?(key: string): string }) {
  if (of.key_hex) return <code class="soft what">0x{of.key_hex}</code>;
  if (!of.key) return <span class="soft">empty</span>;
  const text = <code class="what">{of.key}</code>;
  return linkOf ? <a href={linkOf(of.key)}>{text}</a> : text;
}
