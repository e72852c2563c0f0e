// The gRPC server that nodes call.
import { promisify } from "node:util";
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import * as grpc from "@grpc/grpc-js";
import { Failure, temporary, UsageError } from "./calls.js";
import type { Transport } from "./clients.js";
import { type Classes, runMethod, runTurn } from "./dispatch.js";
import { Entity } from "./entity.js";
import type { Context } from "./service.js";
import { EffectsSchema, TurnSchema } from "./troupe/entity_code_pb.js";
import { RowsNeeded } from "./turn.js";

const stopMs = 5000;
// A text travels in a trailer, whose size is limited.
const textLengthMax = 500;
const statuses = new Map<string, grpc.status>([
  ...temporary.map((x) => [x, grpc.status.UNAVAILABLE] as const),
  ["unauthorized", grpc.status.PERMISSION_DENIED],
  ["invalid_argument", grpc.status.INVALID_ARGUMENT],
  ["not_found", grpc.status.NOT_FOUND],
  ["already_exists", grpc.status.ALREADY_EXISTS],
  ["deadline_exceeded", grpc.status.DEADLINE_EXCEEDED],
  ["cancelled", grpc.status.CANCELLED],
  ["internal", grpc.status.INTERNAL],
]);
const noAttachments = [
  "user-agent", "idempotency-key", "authorization", "cookie", "traceparent", "caller",
  "troupe-from", "tri-service-group", "tri-service-version",
];

function contextOf(call: grpc.ServerUnaryCall<Buffer, Uint8Array>): Context {
  const texts = Object.entries(call.metadata.getMap())
    .filter((x): x is [string, string] => typeof x[1] === "string");
  const fields = Object.fromEntries(texts);
  return {
    nowMs: Date.now(),
    deadline: Number(call.getDeadline()),
    caller: fields["troupe-from"] ?? fields.caller ?? "",
    attachments: Object.fromEntries(texts.filter(([name]) => !noAttachments.includes(name))),
    traceparent: fields.traceparent,
  };
}

function statusOf(error: unknown): grpc.StatusObject {
  const failure = error instanceof Failure ? error : new Failure("internal", String(error));
  if (failure !== error) console.error(error);
  const code = statuses.get(failure.code) ?? grpc.status.FAILED_PRECONDITION;
  const metadata = new grpc.Metadata();
  // The method has run, so its caller must not get a code that says otherwise.
  const isLost = code === grpc.status.UNAVAILABLE;
  metadata.set("troupe-code", isLost ? "link_lost" : encodeURI(failure.code));
  return { code, metadata, details: [...failure.message].slice(0, textLengthMax).join("") };
}

/** The process ends after SIGTERM. */
export async function serve(classes: Classes, address: string, transport?: Transport) {
  const server = new grpc.Server();
  function add(path: string, run: (request: Buffer, context: Context) => Promise<Uint8Array>) {
    const answer: grpc.handleUnaryCall<Buffer, Uint8Array> = (call, done) =>
      run(call.request, { ...contextOf(call), transport })
        .then((reply) => done(null, reply), (error) => done(statusOf(error)));
    server.register(path, answer, (x) => Buffer.from(x), (x) => x, "unary");
  }

  add("/troupe.entities.v1.EntityCode/Run", async (request, context) => {
    const turn = fromBinary(TurnSchema, request);
    return toBinary(EffectsSchema, await runTurn(classes.get(turn.service)!, turn, context));
  });
  for (const [name, code] of classes)
    if (!(code.prototype instanceof Entity))
      for (const method of code.$service.methods)
        add(`/${name}/${method.name}`,
          async (x, context) => runMethod(new code(context), method, x));

  await promisify(server.bindAsync).call(server, address, grpc.ServerCredentials.createInsecure())
    .catch(() => {
      throw new UsageError(`cannot listen on ${address}; check --host and --port`);
    });
  // A run that ends for its rows may leave promises that it would have awaited.
  process.on("unhandledRejection", (error) => {
    if (!(error instanceof RowsNeeded)) console.error(error);
  });
  process.once("SIGTERM", () => {
    server.tryShutdown(() => process.exit());
    setTimeout(() => process.exit(), stopMs);
  });
}
