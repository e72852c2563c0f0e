// A buyer holds a seat and pays for it. If the hold has expired by then, the money goes back.
import { Failure } from "troupe-sdk";
import { AccountSchema, BookingSchema, type Cursor, type Order } from "./tickets_pb.js";
import {
  HallBase, SeatBase, SeatCalls, SeatClient, WalletBase, WalletCalls,
} from "./tickets_troupe.js";

const price = 40n;
const holdMs = 2000;

export class Seat extends SeatBase {
  booking = this.state(BookingSchema);

  Hold(order: Order) {
    if (this.booking.buyer) throw new Failure("taken", "choose another seat");
    this.booking.seat = this.key;
    this.booking.buyer = order.buyer;
    this.booking.heldAt = BigInt(this.nowMs) / 1000n;
    this.later(SeatCalls.Release(order), { delayMs: holdMs, name: "hold" });
    return this.booking;
  }

  Release(order: Order) {
    if (this.isHeldFor(order)) this.erase();
    return {};
  }

  Sell(order: Order) {
    if (!this.isHeldFor(order)) throw new Failure("not_held", "the hold has expired");
    this.booking.sold = true;
    this.cancelTimer("hold");
    return this.booking;
  }

  Read() { return this.booking; }

  private isHeldFor(order: Order) {
    return this.booking.buyer === order.buyer && !this.booking.sold;
  }
}

export class Wallet extends WalletBase {
  account = this.state(AccountSchema);

  Pay(order: Order) {
    this.account.spent += price;
    this.later(SeatCalls.Sell(order), { onFailure: WalletCalls.Refund(order) });
    return this.account;
  }

  Refund() {
    this.account.spent -= price;
    return this.account;
  }

  Read() { return this.account; }
}

export class Hall extends HallBase {
  async List(cursor: Cursor) {
    const seats = new SeatClient(this.connection);
    const keys = await seats.keys(cursor.at, 5);
    const bookings = await Promise.all(keys.items.map((seat) => seats.Read({ seat })));
    return { bookings, next: { at: keys.next } };
  }
}
