// What the rules for calls say, for people. See docs/services/calls.md.
import { list } from "./format";
import type { Parsed } from "./types";

export interface Rule {
  name: string;
  service: string;
  does: string;
  callers?: string[];
  methods?: string[];
  priority: number;
  enabled: boolean;
}

const texts = (x: unknown): string[] | undefined =>
  Array.isArray(x) ? x.map(String) : undefined;

export function readRules(parsed: Parsed): Rule[] {
  return ((parsed.rule ?? []) as Parsed[]).map(x => ({
    name: String(x.name),
    service: String(x.service ?? "*"),
    does: describe(x),
    callers: texts(x.callers),
    methods: texts(x.methods),
    priority: Number(x.priority ?? 0),
    enabled: x.enabled !== false,
  }));
}

function describe(x: Parsed): string {
  const callers = texts(x.callers);
  if (callers)
    return `only ${list(callers) || "nobody"} may call ${texts(x.methods)?.join(", ") ?? "it"}`;
  const where = x.instance ? ` (decides about ${x.instance})` : "";
  const or = x.force ? ", or fails" : "";
  return (
    (x.condition
      ? (x.percent === undefined ? "" : `${x.percent} % of: `) + String(x.condition).trim()
      : x.tag
        ? x.attached
          ? `providers whose ${x.tag} is the attachment ${x.attached}`
          : `providers with the caller's ${x.tag}`
        : "a script decides") +
    or +
    where
  );
}

const matches = (pattern: string, text: string) =>
  new RegExp(
    "^" +
      pattern
        .split("*")
        .map(x => x.replace(/[.+?^${}()|[\]\\]/g, "\\$&"))
        .join(".*") +
      "$",
  ).test(text);

/** Who may call a method. Undefined: everybody. */
export function callersOf(
  rules: Rule[],
  service: string,
  method: string,
): string[] | undefined {
  const applying = rules.filter(
    x =>
      x.enabled &&
      x.callers &&
      matches(x.service, service) &&
      (!x.methods || x.methods.some(m => matches(m, method))),
  );
  return applying.length > 0
    ? [...new Set(applying.flatMap(x => x.callers!))]
    : undefined;
}
