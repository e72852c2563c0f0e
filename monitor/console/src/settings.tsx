// The settings of nodes. They change only when a node starts.
import { useEachMinute } from "./chart";
import { list } from "./format";
import { members } from "./live";
import { Missing, Section } from "./parts";
import { Table } from "./table";
import type { NodeSettings, Setting } from "./types";

/** Of one node: those that are not the default, or differ. Of all: those that differ. */
export function Settings({ node }: { node?: string }) {
  const runs = members.value.value?.map(x => x.state + x.incarnation).join();
  const { value, failure } = useEachMinute<NodeSettings>(
    "settings",
    node ? [node] : [],
    { differing: !node },
    runs,
  );
  const unknown = value?.unknown_nodes ?? [];
  return (
    <Section
      title={node ? "Settings" : "Settings that differ"}
      note={unknown.length > 0 && `not known of ${list(unknown)}`}
    >
      {value ? (
        <Table<Setting>
          rows={value.settings}
          what="settings"
          empty={node ? "All have their default." : "None."}
          id={x => x.name}
          columns={[
            { name: "Setting", cell: x => x.name },
            {
              name: "Value",
              cell: x =>
                x.differs
                  ? x.values.map(y => (
                      <div class="warn" key={y.nodes[0]}>
                        {y.value || '""'} <span class="soft">on {list(y.nodes)}</span>
                      </div>
                    ))
                  : x.value,
            },
            { name: "Default", cell: x => x.default, minor: true },
          ]}
        />
      ) : (
        <Missing failure={failure} />
      )}
    </Section>
  );
}
