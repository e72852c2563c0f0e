// Checks the classes of an app and runs their methods, for a worker and for a test alike.
import { create, type DescMethod, fromBinary } from "@bufbuild/protobuf";
import { encode, Failure, UsageError } from "./calls.js";
import type { Context, Service, ServiceClass } from "./service.js";
import { type Effects, EffectsSchema, type Turn, TurnSchema } from "./troupe/entity_code_pb.js";
import { Run } from "./turn.js";

export type Classes = Map<string, ServiceClass>;

/** Makes an object without a call, because only an object shows the fields of its class. */
export function sampleOf(code: ServiceClass): { service: Service; run: Run } {
  const run = new Run(create(TurnSchema));
  return { service: new code({ nowMs: 0, deadline: 0, caller: "", attachments: {}, run }), run };
}

function stateField(service: Service, { state }: Run): string | undefined {
  return state && Object.entries(service).find(([, x]) => x === state.value)?.[0];
}

function checkClass(code: ServiceClass): void {
  const { service, run } = sampleOf(code);
  const names = code.$service.methods.map((x) => x.name);
  const missing = names.find((x) => typeof Reflect.get(service, x) !== "function");
  const others = Object.getOwnPropertyNames(code.prototype)
    .filter((x) => x !== "constructor" && !names.includes(x)).join(", ");
  if (missing)
    throw new UsageError(`the class ${code.name} lacks the method ${missing} of `
      + code.$service.typeName + (others && `; it has ${others}`));
  if (run.state && !stateField(service, run))
    throw new UsageError(`the state of ${code.name} must be a field whose name has no #`);
}

export function byService(classes: ServiceClass[]): Classes {
  const found: Classes = new Map();
  for (const code of new Set(classes)) {
    checkClass(code);
    const name = code.$service.typeName;
    const other = found.get(name);
    if (other) throw new UsageError(`both ${other.name} and ${code.name} implement ${name}`);
    found.set(name, code);
  }
  return found;
}

export function methodOf(code: ServiceClass, name: string): DescMethod {
  return code.$service.methods.find((x) => x.name === name)!;
}

export async function runMethod(service: Service, method: DescMethod, request: Uint8Array) {
  const parsed = fromBinary(method.input, Uint8Array.from(request));
  const reply = await Reflect.get(service, method.name).call(service, parsed);
  return encode(method.output, reply, `the reply of ${method.parent.typeName}.${method.name}`);
}

export async function runTurn(code: ServiceClass, turn: Turn, context: Context): Promise<Effects> {
  const run = new Run(turn);
  const { caller, attachments } = turn;
  try {
    const entity = new code({ ...context, nowMs: Number(turn.nowMs), caller, attachments, run });
    const field = stateField(entity, run);
    const reply = await runMethod(entity, methodOf(code, turn.method), turn.request);
    if (run.state && field) {
      run.state.value = Reflect.get(entity, field); // It may be assigned.
      const late = () => run.checked().state?.value;
      Object.defineProperty(entity, field, { get: late, set: late });
    }
    return run.needs ?? run.finish(reply);
  } catch (error) {
    if (run.needs) return run.needs;
    if (!(error instanceof Failure)) throw error;
    return create(EffectsSchema, { failure: { code: error.code, message: error.message } });
  }
}
