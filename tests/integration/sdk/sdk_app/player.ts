// Does what player.py does.
import { createInterface } from "node:readline";
import { toJson } from "@bufbuild/protobuf";
import { Connection, Failure } from "troupe-sdk";
import { Cluster } from "troupe-sdk/testing";

const [app, nodes, accessKey, ca] = process.argv.slice(2);
const stubs = await import(`./${app}_troupe.js`);
const cluster = new Cluster(Object.values(await import(`./${app}.js`)));
const transport = nodes ? new Connection(nodes, { accessKey, ca }) : cluster;

async function call([path, request, idempotencyKey, timeout]: [string, object, string, number]) {
  const [service, name] = path.split(".");
  const options = { timeoutMs: timeout * 1000, idempotencyKey, attachments: { lane: "gray" } };
  try {
    const reply = await new stubs[`${service}Client`](transport)[name](request, options);
    return toJson(stubs[`${service}Base`].$service.method[name.toLowerCase()].output, reply);
  } catch (error) {
    if (!(error instanceof Failure)) return { failure: String(error) };
    return { failure: `${error.code}: ${error.message}` };
  }
}

for await (const line of createInterface(process.stdin)) {
  const order = JSON.parse(line);
  const result =
    Array.isArray(order) ? Promise.all(order.map(call)) : cluster.advance(order * 1000);
  console.log(JSON.stringify(await result ?? null));
}
