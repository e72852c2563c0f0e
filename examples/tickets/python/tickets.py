"""A buyer holds a seat and pays for it. If the hold has expired by then, the money goes back."""

from tickets_pb2 import Account, Booking, Cursor, Order, Page
from tickets_troupe import HallBase, SeatBase, SeatCalls, SeatClient, WalletBase, WalletCalls
from troupe import Failure, State

PRICE = 40
HOLD_SECONDS = 2


class Seat(SeatBase):
    booking = State(Booking)

    def Hold(self, order: Order) -> Booking:
        if self.booking.buyer:
            raise Failure("taken", "choose another seat")
        self.booking = Booking(seat=self.key, buyer=order.buyer, held_at=int(self.now))
        self.later(SeatCalls.Release(order), delay=HOLD_SECONDS, name="hold")
        return self.booking

    def Release(self, order: Order) -> Booking:
        if self.is_held_for(order):
            self.erase()
        return Booking()

    def Sell(self, order: Order) -> Booking:
        if not self.is_held_for(order):
            raise Failure("not_held", "the hold has expired")
        self.booking.sold = True
        self.cancel_timer("hold")
        return self.booking

    def Read(self, order: Order) -> Booking:
        return self.booking

    def is_held_for(self, order: Order) -> bool:
        return self.booking.buyer == order.buyer and not self.booking.sold


class Wallet(WalletBase):
    account = State(Account)

    def Pay(self, order: Order) -> Account:
        self.account.spent += PRICE
        self.later(SeatCalls.Sell(order), on_failure=WalletCalls.Refund(order))
        return self.account

    def Refund(self, order: Order) -> Account:
        self.account.spent -= PRICE
        return self.account

    def Read(self, order: Order) -> Account:
        return self.account


class Hall(HallBase):
    def List(self, cursor: Cursor) -> Page:
        seats = SeatClient(self.connection)
        keys = seats.keys(cursor.at, 5)
        bookings = [seats.Read(Order(seat=x)) for x in keys.items]
        return Page(bookings=bookings, next=Cursor(at=keys.next))
