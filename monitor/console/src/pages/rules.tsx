import { Document, useDocument, useParsed, type DocumentKind } from "../document";
import { Section, to } from "../parts";
import { readRules, type Rule } from "../rules";
import { Table } from "../table";

const kind: DocumentKind = {
  name: "rules",
  title: "Rules for calls",
  effect:
    "They apply on all nodes at once. Nothing is restarted, and calls in progress end as " +
    "they began.",
  sample:
    '[[rule]]\nname = "reads"\nservice = "shop.*"\n' +
    'condition = "method=Get* => tag.role=replica"\n',
};

export function Rules() {
  const { text } = useDocument("rules");
  const parsed = useParsed("rules");
  return (
    <>
      <h1>Rules</h1>
      <p class="lead">
        They choose the providers of calls, and say who may call. To see what they do to a
        call, explain it on the page of its <a href={to("services")}>service</a>.
      </p>
      <Document kind={kind} />
      {text && parsed && (
        <Section title="In words">
          <Table<Rule>
            rows={readRules(parsed)}
            what="rules"
            empty="No rules."
            id={x => x.name}
            text={x => x.name + x.service + x.does}
            dim={x => !x.enabled}
            columns={[
              { name: "Rule", cell: x => x.name, value: x => x.name },
              {
                name: "Services",
                cell: x => (x.service === "*" ? "all" : x.service),
                value: x => x.service,
              },
              { name: "Effect", cell: x => x.does },
              {
                name: "Priority",
                cell: x => x.priority,
                value: x => x.priority,
                numeric: true,
              },
              { name: "", cell: x => (x.enabled ? "" : "off"), minor: true },
            ]}
          />
        </Section>
      )}
    </>
  );
}
