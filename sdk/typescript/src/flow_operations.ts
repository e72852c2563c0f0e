// What other methods of an entity do with its flows: signals, cancellation, status and result.
import { create } from "@bufbuild/protobuf";
import type { DescMessage, DescMethod, DescService, MessageInitShape } from "@bufbuild/protobuf";
import { encode, Failure, flowRunning, parse, type Reply, temporary } from "./calls.js";
import type { Entity } from "./entity.js";
import { type Declaration, roleOf, rolesOf } from "./flow_declarations.js";
import { noBytes } from "./flow_history.js";
import { isName } from "./flow_replay.js";
import { contentBytesMax, FlowRows, headName } from "./flow_rows.js";
import { runOf } from "./messages.js";
import { SignalSchema, type Status, Status_State } from "./troupe/flow_pb.js";
import type { Run } from "./turn.js";

const signalsMax = 100;
const retried = [...temporary, "internal", flowRunning];

/** The member of `OrderCalls` that starts the flow. */
type Starter = { readonly method: DescMethod };

function rowsOf(entity: Entity, flow: Declaration): FlowRows {
  const run = runOf(entity);
  if (run.flow?.method === flow.method)
    throw new TypeError(`the flow ${flow.method.name} cannot signal, cancel or read itself`);
  return new FlowRows(run, flow);
}

/**
 * Gives a signal to a flow of this entity, which keeps it until the flow waits for it, also before
 * its start. Returns false if the flow has ended.
 */
export function sendSignal(entity: Entity, flow: Starter, name: string): boolean;
export function sendSignal<S extends DescMessage>(
  entity: Entity, flow: Starter, name: string, schema: S, content: MessageInitShape<S>): boolean;
export function sendSignal(
  entity: Entity, flow: Starter, name: string, schema?: DescMessage, value?: unknown,
): boolean {
  const role = flow?.method?.parent && roleOf(flow.method);
  if (role?.kind !== "flow" || flow.method.parent.typeName !== runOf(entity).turn.service)
    throw new TypeError("sendSignal() takes a flow of this entity, such as OrderCalls.Checkout");
  if (!isName(name)) throw new TypeError("the name of a signal must have 1 to 200 bytes");
  const content = schema ? encode(schema, value, `the signal ${name}`) : noBytes;
  const rows = rowsOf(entity, role.flow);
  if (rows.hasStarted && !rows.isUnderWay) return false;
  const { signals } = rows.head;
  signals.push(create(SignalSchema, { name, content }));
  const bytes = signals.reduce((sum, x) => sum + x.content.length, 0);
  if (signals.length > signalsMax || bytes > contentBytesMax)
    throw new Failure("too_large", `at most ${signalsMax} signals with ${contentBytesMax} bytes `
      + `can wait for the flow ${flow.method.name}`);
  if (rows.isUnderWay) rows.wake();
  if (!rows.exists) rows.setTimer(role.flow.retentionMs);
  rows.write();
  return true;
}

function cancel(rows: FlowRows): Status {
  if (rows.isUnderWay && !rows.status.isCancelled) {
    rows.status.isCancelled = rows.head.isCancellationPending = true;
    rows.wake();
    rows.write();
  }
  return rows.status;
}

function resultOf({ isUnderWay, status, head, flow }: FlowRows): unknown {
  if (status.state === Status_State.PAUSED) throw new Failure(flowRunning, status.error?.message);
  if (isUnderWay) throw new Failure(flowRunning, `the flow ${flow.method.name} has not ended`);
  if (status.state === Status_State.SUCCEEDED) return parse(flow.result!, head.result);
  const { code, message } = status.error!;
  throw retried.includes(code)
    ? new Failure("flow_failed", `${code}: ${message}`) : new Failure(code, message);
}

/** Generated code implements the methods with `result_of`, `status_of` and `cancels` by it. */
export function answerForFlow<M extends DescMethod>(entity: Entity, method: M): Reply<M> {
  const { kind, flow } = roleOf(method)!;
  const rows = rowsOf(entity, flow);
  if (kind === "status_of") return rows.status as unknown as Reply<M>;
  if (!rows.hasStarted)
    throw new Failure("not_found", `the flow ${flow.method.name} has not started`);
  return (kind === "cancels" ? cancel(rows) : resultOf(rows)) as Reply<M>;
}

/** Erasing would lose the outcomes of open steps, and with them their compensation. */
export function checkErasable(run: Run, service: DescService): void {
  const flows = [...rolesOf(service).values()].filter((x) => x.kind === "flow").map((x) => x.flow);
  if (flows.length === 0) return;
  if (!run.flow) run.read(flows.map(headName)); // Asks for all of them at once.
  const open = run.flow ?? flows.find((x) => new FlowRows(run, x).isUnderWay);
  if (open)
    throw new Failure("wrong_state",
      `the entity cannot be erased before its flow ${open.method.name} has ended`);
}
