// An order reserves an item, waits for the buyer's approval, charges the card, and ships.
// If a step fails, or the order is cancelled before it ships, the earlier steps are undone.
import { createHmac, timingSafeEqual } from "node:crypto";
import { Failure, type Flow, messageIdOf, sendSignal } from "troupe-sdk";
import { type Bill, type Purchase, ShelfSchema, type Supply } from "./checkout_pb.js";
import {
  OrderBase, OrderCalls, PaymentsBase, PaymentsCalls, StockBase, StockCalls, WebhookBase,
} from "./checkout_troupe.js";
import type { Request } from "./troupe/http_pb.js";

const paymentsUrl = process.env.PAYMENTS_URL ?? "http://127.0.0.1:8090";
const webhookSecret = process.env.WEBHOOK_SECRET;

export class Order extends OrderBase {
  async Checkout(flow: Flow, purchase: Purchase) {
    const bill = await flow.step("reserve", StockCalls.Reserve(purchase));
    try {
      await flow.signal("approved", { timeoutMs: 15 * 60_000 });
      try {
        const receipt = await flow.step("charge", PaymentsCalls.Charge(bill));
        await flow.step("ship", StockCalls.Ship(purchase));
        return receipt;
      } catch (error) {
        if (error instanceof Failure) await flow.step("refund", PaymentsCalls.Refund(bill));
        throw error;
      }
    } catch (error) {
      // Any other error is a bug. It pauses the flow, until a new version mends it.
      if (error instanceof Failure) await flow.step("release", StockCalls.Release(purchase));
      throw error;
    }
  }

  Approve() {
    sendSignal(this, OrderCalls.Checkout, "approved");
    return {};
  }
}

export class Stock extends StockBase {
  shelf = this.state(ShelfSchema);

  Add(supply: Supply) {
    this.shelf.available += supply.count;
    this.shelf.cents = supply.cents;
    return this.shelf;
  }

  Read() { return this.shelf; }

  Reserve({ order, card }: Purchase) {
    if (!this.shelf.available) throw new Failure("sold_out", `there is no ${this.key} left`);
    --this.shelf.available;
    ++this.shelf.reserved;
    return { order, card, cents: this.shelf.cents };
  }

  Release() {
    --this.shelf.reserved;
    ++this.shelf.available;
    return this.shelf;
  }

  Ship() {
    --this.shelf.reserved;
    ++this.shelf.shipped;
    return this.shelf;
  }
}

export class Payments extends PaymentsBase {
  async Charge(bill: Bill) {
    const { charge } = await this.post("/charges", bill);
    return { charge, cents: bill.cents };
  }

  async Refund(bill: Bill) {
    await this.post("/refunds", bill);
    return {};
  }

  /** After any exception but a Failure, troupe tries again, with the same message id. */
  private async post(path: string, { order, card, cents }: Bill) {
    const response = await fetch(paymentsUrl + path, {
      method: "POST",
      headers: { "Idempotency-Key": messageIdOf(this) },
      body: JSON.stringify({ order, card, cents }),
      signal: AbortSignal.timeout(240_000),
    });
    const text = await response.text();
    if (response.status === 402) throw new Failure("declined", "the card is declined");
    if (!response.ok) throw new Error(`the payment server answers ${response.status}: ${text}`);
    return JSON.parse(text) as { charge?: string };
  }
}

function isSigned({ fields, body }: Request): boolean {
  const signature = fields.find((x) => x.name === "x-signature")?.value;
  if (!webhookSecret || !signature) return false;
  const expected = Buffer.from(createHmac("sha256", webhookSecret).update(body).digest("hex"));
  return signature.length === expected.length && timingSafeEqual(signature, expected);
}

export class Webhook extends WebhookBase {
  Receive(request: Request) {
    if (!isSigned(request)) return { status: 403 };
    const { order } = JSON.parse(Buffer.from(request.body).toString());
    this.later(OrderCalls.Approve({ order }));
    return { status: 204 };
  }
}
