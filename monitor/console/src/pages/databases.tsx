// The database servers behind the SQL port, who of them is the master, and what they have.
import { ActionButton, type Action } from "../action";
import { count, millis } from "../format";
import { self, useFeed } from "../live";
import { Missing, Section, Stale, State } from "../parts";
import { Placement } from "../slots";
import { Table, type TableColumn } from "../table";
import type { Database } from "../types";

/** Whether it gets statements. Its state says otherwise why not. */
export const isUsed = (x: Database) => /^(master|slave)$/.test(x.state);

const number = (
  name: string,
  value: (x: Database) => number | null,
  show = count,
): TableColumn<Database> => ({ name, cell: x => show(value(x)), value, numeric: true });

const promote = ({ group, server }: Database): Action => ({
  title: `Make ${server} the master of ${group}`,
  effect: (
    <p>
      New statements wait until it is the master, mostly less than a second. Transactions
      that take longer are rolled back, and programs get error 1213, as after a deadlock.
      Reads go on.
    </p>
  ),
  commands: [{ name: "sql", args: ["switchover", group, server] }],
  verb: "Make it the master",
  done: `${server} is the master of ${group}`,
});

const rejoin = ({ group, server, remedy }: Database): Action => ({
  title: `Let ${server} rejoin ${group}`,
  effect: (
    <p>
      It becomes a slave of the master. If it lacks too much, or has writes of its own, its
      data are replaced by a copy of a healthy server.
    </p>
  ),
  warning: remedy,
  commands: [{ name: "sql", args: ["rejoin", group, server] }],
  verb: "Rejoin",
  done: `${server} rejoins ${group}`,
});

export function Databases() {
  const { value, failure } = useFeed<Database[]>("sql", ["status"]);
  const groups = value?.flatMap(x => x.group || []) ?? [];
  return (
    <>
      <h1>Databases</h1>
      <p class="lead">
        The servers behind the SQL port of {self.value}, and how it uses them. Numbers are
        those since its start.
      </p>
      <Stale failure={value && failure} />
      {value ? (
        <Section title="Servers">
          <Table<Database>
            rows={value}
            what="servers"
            empty="This node has no SQL port (sql.listen), or its group does not exist yet (sql init)."
            id={x => x.server}
            text={x => `${x.group} ${x.server} ${x.state}`}
            urgency={x => (isUsed(x) ? 0 : 1)}
            columns={[
              { name: "Group", cell: x => x.group, value: x => x.group },
              { name: "Server", cell: x => x.server, value: x => x.server },
              {
                name: "State",
                cell: x => (
                  <State
                    of={x.state}
                    tone={isUsed(x) ? "good" : x.state === "down" ? "bad" : "warn"}
                  />
                ),
                value: x => x.state,
              },
              number("Lag ms", x => x.lag_seconds, millis),
              number("Connections", x => x.connections),
              number("Reads", x => x.reads),
              number("Writes", x => x.writes),
              { name: "Last transaction", cell: x => x.position, minor: true },
              { name: "Remedy", cell: x => [x.remedy, ...x.warnings].join(" ") },
              {
                name: "",
                cell: x =>
                  x.group &&
                  /slave|waits/.test(x.state) && (
                    <ActionButton quiet of={() => (isUsed(x) ? promote(x) : rejoin(x))}>
                      {isUsed(x) ? "Make master…" : "Rejoin…"}
                    </ActionButton>
                  ),
              },
            ]}
          />
        </Section>
      ) : (
        <Missing failure={failure} />
      )}
      {groups.length > 0 && <Placement groups={groups} />}
    </>
  );
}
