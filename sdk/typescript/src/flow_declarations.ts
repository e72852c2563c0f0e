// Reads and checks the options that declare the flows of a service.
import { getOption } from "@bufbuild/protobuf";
import type { DescMessage, DescMethod, DescService } from "@bufbuild/protobuf";
import { MethodOptions_IdempotencyLevel } from "@bufbuild/protobuf/wkt";
import { parseDurationMs } from "./durations.js";
import { StatusSchema } from "./troupe/flow_pb.js";
import * as options from "./troupe/options_pb.js";
import { UsageError } from "./usage.js";

export interface Declaration {
  readonly method: DescMethod;
  readonly retentionMs: number;
  /** The reply of its `result_of` methods, if it has any. */
  result?: DescMessage;
}

/** What a method has to do with a flow. The kinds are the names of the options. */
export interface Role {
  readonly kind: "flow" | "result_of" | "status_of" | "cancels";
  readonly flow: Declaration;
}

const defaultRetention = "7d";
const fullName = (x: DescMethod) => `${x.parent.typeName}.${x.name}`;

function kindOf(method: DescMethod): Role["kind"] | undefined {
  const kinds = (["flow", "result_of", "status_of", "cancels"] as const)
    .filter((x) => getOption(method, options[x]));
  if (kinds.length > 1)
    throw new UsageError(`${fullName(method)} cannot have both ${kinds[0]} and ${kinds[1]}`);
  if (kinds[0] !== "flow" && getOption(method, options.retention))
    throw new UsageError(`${fullName(method)} has a retention, but is no flow`);
  return kinds[0];
}

function checkMethod(method: DescMethod, kind: Role["kind"]): void {
  const wrong = (why: string) =>
    new UsageError(`${fullName(method)} has the option ${kind}, so ${why}`);
  if (!getOption(method.parent, options.entity)) throw wrong("its service must be an entity");
  const mayStream = kind === "status_of" && method.methodKind === "server_streaming";
  if (method.methodKind !== "unary" && !mayStream) throw wrong("it cannot have a stream");
  if (kind !== "result_of" && method.output.typeName !== StatusSchema.typeName)
    throw wrong(`it must return a ${StatusSchema.typeName}`);
  const writes = kind === "flow" || kind === "cancels";
  if (writes && method.idempotency === MethodOptions_IdempotencyLevel.NO_SIDE_EFFECTS)
    throw wrong("it cannot have NO_SIDE_EFFECTS");
}

function declarationOf(method: DescMethod): Declaration {
  const text = getOption(method, options.retention) || defaultRetention;
  const retentionMs = parseDurationMs(text);
  if (!retentionMs)
    throw new UsageError(`the retention of ${fullName(method)} must be a time such as "30d", `
      + `not "${text}"`);
  return { method, retentionMs };
}

function readRoles(service: DescService): Map<string, Role> {
  const roles = new Map<string, Role>();
  for (const method of service.methods) {
    const kind = kindOf(method);
    if (kind) checkMethod(method, kind);
    if (kind === "flow") roles.set(method.name, { kind, flow: declarationOf(method) });
  }
  for (const method of service.methods) {
    const kind = kindOf(method);
    if (!kind || kind === "flow") continue;
    const name = getOption(method, options[kind]);
    const named = roles.get(name);
    if (named?.kind !== "flow")
      throw new UsageError(`${fullName(method)} has ${kind} = "${name}", but `
        + `${service.typeName} has no flow of that name`);
    if (kind === "result_of" && (named.flow.result ??= method.output) !== method.output)
      throw new UsageError(`all methods with result_of = "${name}" must return the same type, `
        + `but ${fullName(method)} does not`);
    roles.set(method.name, { kind, flow: named.flow });
  }
  return roles;
}

const rolesByService = new WeakMap<DescService, Map<string, Role>>();

/** By the name of the method. Throws if a declaration is wrong. */
export function rolesOf(service: DescService): ReadonlyMap<string, Role> {
  let roles = rolesByService.get(service);
  if (!roles) rolesByService.set(service, roles = readRoles(service));
  return roles;
}

export const roleOf = (method: DescMethod): Role | undefined =>
  rolesOf(method.parent).get(method.name);
