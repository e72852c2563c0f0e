// A client waits for the result of a flow for longer than a node does.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Connection } from "troupe-sdk";
import {
  type Exchange, frame, listen, Status,
} from "./node_modules/troupe-sdk/dist/grpc_server.js";
import { own } from "./trip.js";
import { TripClient } from "./trip_troupe.js";

function answer(exchange: Exchange, code?: string): void {
  if (code) return exchange.finish(Status.failedPrecondition, "", { "troupe-code": code });
  exchange.write(frame([]));
  exchange.finish(Status.ok);
}

test("only the call of a result is repeated while its flow runs", async (context) => {
  let codes: string[] = [];
  const node = (x: Exchange) => answer(x, codes.shift());
  const close = await listen("127.0.0.1", Number(process.argv[2]), new Map([
    ["/grpc.health.v1.Health/Check", (x: Exchange) => answer(x)],
    ["/trip.Trip/Result", node], ["/trip.Trip/Read", node],
  ]));
  const connection = new Connection(`127.0.0.1:${process.argv[2]}`);
  context.after(() => (connection.close(), close()));
  const trip = new TripClient(connection);
  const patient = { timeoutMs: 60_000 };

  codes = ["flow_running", "deadline_exceeded", "flow_running"];
  await trip.Result(own, patient);
  assert.deepEqual(codes, []);
  codes = ["flow_running", "declined"];
  await assert.rejects(trip.Result(own, patient), { code: "declined" });
  codes = ["flow_running"];
  await assert.rejects(trip.Read(own, patient), { code: "flow_running" });
  codes = Array(100).fill("flow_running");
  await assert.rejects(trip.Result(own, { timeoutMs: 1500 }), { code: "flow_running" });
});
