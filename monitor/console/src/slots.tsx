// Which group of servers has which databases and slots, and what moves between groups.
import { byName, bytes, count, list, many, millis } from "./format";
import { useFeed } from "./live";
import { Missing, Section, Stale, State, type Tone } from "./parts";
import { Table, type TableColumn } from "./table";
import type { Move, Placed, TableJob } from "./types";

const plain = <T,>(name: string, value: (x: T) => string): TableColumn<T> => ({
  name,
  cell: value,
  value,
});

const hasEnded = (x: Move) => /done|cancelled|refused/.test(x.phase);

const toneOfMove = (x: Move): Tone =>
  x.phase === "done"
    ? "good"
    : x.phase === "refused"
      ? "bad"
      : hasEnded(x)
        ? "off"
        : x.failure
          ? "warn"
          : "held";

/** The golden angle keeps hues apart for any number of groups. */
const tint = (groups: string[], group: string) => ({
  "--hue": 250 + 137.5 * groups.indexOf(group),
});

const Group = (x: { all: string[]; name: string }) => (
  <span class="state">
    <i class="tint" style={tint(x.all, x.name)} />
    {x.name}
  </span>
);

/** "0-3, 7" */
const ranges = (slots: number[]) =>
  slots
    .map((x, i) =>
      slots[i - 1] !== x - 1 ? ", " + x : slots[i + 1] === x + 1 ? "" : "-" + x,
    )
    .join("")
    .slice(2);

const Job = ({ of }: { of: TableJob }) => (
  <div class="job">
    <State of={"Job " + of.state} tone={of.trouble ? "bad" : "held"} />
    {of.left.length > 0 &&
      `: done in ${of.done.length} of ${many(of.done.length + of.left.length, "schema")}`}
    <pre>{of.statement || of.kind}</pre>
    <p class="refusal">{of.trouble}</p>
  </div>
);

function Sharded({ of, all, moves }: { of: Placed; all: string[]; moves: Move[] }) {
  const cells = of.groups
    .flatMap(({ group, slots }) => slots.map(slot => ({ group, slot })))
    .sort((a, b) => a.slot - b.slot)
    .map(({ group, slot }) => {
      const digits = String(slot).padStart(of.slots > 100 ? 3 : 2, "0");
      const schema = `${of.database}__${digits}`;
      const move = moves.find(x => x.schema === schema && !hasEnded(x));
      return (
        <li
          key={slot}
          class={move ? "tint moving" : "tint"}
          style={tint(all, group)}
          title={`${schema} in ${group}${move ? ", moves to " + move.to : ""}`}
        >
          {digits}
        </li>
      );
    });
  return (
    <Section title={of.database} note={`${many(of.slots, "slot")}, home in ${of.group}`}>
      <ol class="slots">{cells}</ol>
      <p class="facts">
        {of.groups.map(x => (
          <span key={x.group}>
            <Group all={all} name={x.group} /> <span class="soft">{ranges(x.slots)}</span>
          </span>
        ))}
      </p>
      {of.job && <Job of={of.job} />}
      <Table<Placed["tables"][0]>
        rows={of.tables}
        what="tables"
        empty="No table is split yet (sql table)."
        limit={20}
        id={x => x.table}
        text={x => `${x.table} ${x.kind} ${x.key}`}
        dim={x => !x.exists}
        columns={[
          plain("Table", x => x.table),
          plain("Kind", x => (x.group ? "in " + x.group : x.kind)),
          plain("Key", x => x.key),
          { name: "", cell: x => !x.exists && "not created yet" },
        ]}
      />
    </Section>
  );
}

const Moves = ({ rows }: { rows: Move[] }) => (
  <Section
    title="Moves"
    note={`${rows.filter(hasEnded).length} of ${rows.length} have ended`}
  >
    <Table<Move>
      rows={rows}
      what="moves"
      empty=""
      limit={20}
      id={x => String(rows.indexOf(x))}
      text={x => `${x.schema} ${x.from} ${x.to} ${x.phase}`}
      urgency={x => (hasEnded(x) ? 0 : x.phase === "waiting" ? 1 : 2)}
      columns={[
        plain("Database", x => x.schema),
        plain("From", x => x.from),
        plain("To", x => x.to),
        { name: "Phase", cell: x => <State of={x.phase} tone={toneOfMove(x)} /> },
        { name: "Rows", cell: x => count(x.rows), numeric: true },
        { name: "Copied", cell: x => bytes(x.bytes), numeric: true, minor: true },
        { name: "Behind", cell: x => bytes(x.behind_bytes), numeric: true, minor: true },
        {
          name: "Pause ms",
          cell: x => millis(x.pause_seconds || null),
          numeric: true,
          minor: true,
        },
        plain("Last failure", x => x.failure),
      ]}
    />
  </Section>
);

export function Placement({ groups }: { groups: string[] }) {
  const { value, failure } = useFeed<Placed[]>("sql", ["databases"]);
  const moved = useFeed<Move[]>("sql", ["moves"]);
  const moves = moved.value ?? [];
  if (!value) return <Missing failure={failure} />;
  const all = [...new Set(groups)].sort(byName);
  // Several groups may have a database of one name. A row without a name is about its group.
  const at = (group: string) => value.filter(x => x.group.split(",").includes(group));
  const names = (group: string) => at(group).flatMap(x => x.database || []);
  const slots = (group: string) =>
    value.flatMap(x =>
      x.groups
        .filter(y => y.group === group)
        .map(y => `${y.slots.length} of ${x.database}`),
    );
  return (
    <>
      <Section title="Groups">
        <Stale failure={failure ?? (moved.value && moved.failure)} />
        <Table<string>
          rows={all}
          what="groups"
          empty=""
          id={x => x}
          text={x => `${x} ${names(x).join(" ")}`}
          columns={[
            { name: "Group", cell: x => <Group all={all} name={x} /> },
            plain("Databases", x => list(names(x), 100)),
            plain("Slots", x => slots(x).join(", ")),
            {
              name: "",
              cell: group =>
                at(group).map(
                  x =>
                    x.trouble && (
                      <p key={x.database} class="warn">
                        {x.database || group}: {x.trouble}
                      </p>
                    ),
                ),
            },
          ]}
        />
      </Section>
      {moves.length > 0 && <Moves rows={moves} />}
      {value.map(
        x => x.slots > 0 && <Sharded key={x.database} of={x} all={all} moves={moves} />,
      )}
    </>
  );
}
