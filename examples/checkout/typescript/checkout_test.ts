// Runs the shop with 100 seeds of faults, and without nodes:
//
//     troupe-ts generate ../checkout.proto
//     esbuild checkout_test.ts --bundle --packages=external --format=esm --outfile=test.worker.mjs
//     node test.worker.mjs
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { checkSeeds, type Cluster, type ClusterView } from "troupe-sdk/testing";
import { OrderClient, StockClient, WebhookClient } from "./checkout_troupe.js";
import { Status_State } from "./troupe/flow_pb.js";

const secret = process.env.WEBHOOK_SECRET = "for the test";
const { Order, Payments, Stock, Webhook } = await import("./checkout.js");
const [item, count, cents] = ["lamp", 4, 1500];

/** Answers in place of payment_server.py. Each third request fails. */
class PaymentServer {
  readonly paid = new Map<string, number>();
  readonly #keys = new Set<string | null>();
  #requestCount = 0;

  readonly fetch: typeof fetch = async (url, request) => {
    if (++this.#requestCount % 3 === 0) return new Response("{}", { status: 503 });
    const bill = JSON.parse(String(request!.body));
    const key = new Headers(request!.headers).get("Idempotency-Key");
    if (String(url).endsWith("/refunds")) this.paid.delete(bill.order);
    else if (bill.card === "declined") return new Response("{}", { status: 402 });
    else if (!key || !this.#keys.has(key))
      this.paid.set(bill.order, (this.paid.get(bill.order) ?? 0) + bill.cents);
    this.#keys.add(key);
    return new Response(JSON.stringify({ charge: key }));
  };
}

async function approve(cluster: Cluster, order: string): Promise<void> {
  const body = Buffer.from(JSON.stringify({ order }));
  const value = Buffer.from(createHmac("sha256", secret).update(body).digest("hex"));
  const request = { method: "POST", body, fields: [{ name: "x-signature", value }] };
  assert.equal((await new WebhookClient(cluster).Receive(request)).status, 204);
}

async function scenario(cluster: Cluster): Promise<void> {
  const server = new PaymentServer();
  globalThis.fetch = server.fetch;
  const [orders, stock] = [new OrderClient(cluster), new StockClient(cluster)];
  await stock.Add({ item, count, cents });
  const names = ["plain", "declined", "cancelled", "forgotten", "late"];
  for (const order of names) await orders.Checkout({ order, item, card: order });
  for (const order of names) if (order !== "forgotten") await approve(cluster, order);
  await orders.Cancel({ order: "cancelled" });
  await cluster.advance(2 * 3600_000);

  for (const order of names) {
    const { state } = await orders.Status({ order });
    assert(state === Status_State.SUCCEEDED || state === Status_State.FAILED, order);
    assert.equal(server.paid.get(order), state === Status_State.SUCCEEDED ? cents : undefined);
  }
  const { reserved, shipped } = await stock.Read({ item });
  assert.deepEqual({ reserved, shipped }, { reserved: 0, shipped: server.paid.size });
}

async function invariant(cluster: ClusterView): Promise<void> {
  const { available, reserved, shipped } = await new StockClient(cluster).Read({ item });
  assert.equal(available + reserved + shipped, count);
}

test("each order is paid once and shipped, or undone", () =>
  checkSeeds([Order, Stock, Payments, Webhook], scenario, { invariant }));
