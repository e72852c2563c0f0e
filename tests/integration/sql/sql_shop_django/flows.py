"""The order flows. A transaction writes either the rows of one user, or the stock."""

from django.db import transaction
from django.db.models import F

from .models import CartItem, Item, Order, Reservation, Stock, Wallet


@transaction.atomic
def create_order(user: int) -> Order:
    Wallet.objects.select_for_update().get(user=user)
    cart = list(CartItem.objects.filter(user=user).select_related("product"))
    order = Order.objects.create(user_id=user, state="new",
                                 total=sum(x.units * x.product.price for x in cart))
    Item.objects.bulk_create(
        Item(user_id=user, order=order, product=x.product, units=x.units) for x in cart)
    CartItem.objects.filter(user=user).delete()
    return order


@transaction.atomic
def take_stock(order: Order) -> bool:
    """The reservation keeps the outcome, so a repetition changes nothing."""
    wanted = dict(order.items.values_list("product", "units"))
    stock = Stock.objects.select_for_update().filter(product__in=wanted).order_by("pk")
    has_all = all(x.units >= wanted[x.pk] for x in stock)
    reservation, is_new = Reservation.objects.get_or_create(
        order_id=order.pk, defaults={"state": "taken" if has_all else "short"})
    if is_new and has_all:
        for row in stock:
            row.units -= wanted[row.pk]
            row.save()
    return reservation.state != "short"


@transaction.atomic
def return_stock(order: Order) -> None:
    if Reservation.objects.filter(pk=order.pk, state="taken").update(state="returned"):
        for item in order.items.order_by("product"):
            Stock.objects.filter(pk=item.product_id).update(units=F("units") + item.units)


def finish(order: Order) -> None:
    if order.state == "new":
        state = "placed" if take_stock(order) else "sold out"
    else:
        return_stock(order)
        state = "cancelled"
    Order.objects.filter(pk=order.pk, state=order.state).update(state=state)


def recover() -> None:
    for order in Order.objects.filter(state__in=["new", "cancelling"]).order_by("user"):
        finish(order)


def place(user: int) -> None:
    finish(create_order(user))


@transaction.atomic
def pay(number: int) -> None:
    order = Order.objects.select_for_update().get(pk=number, state="placed")
    Wallet.objects.filter(user=order.user_id).update(balance=F("balance") - order.total)
    order.state = "paid"
    order.save(update_fields=["state"])


def cancel(number: int) -> None:
    with transaction.atomic():
        order = Order.objects.select_for_update().get(pk=number, state__in=["placed", "paid"])
        if order.state == "paid":
            Wallet.objects.filter(user=order.user_id).update(balance=F("balance") + order.total)
        order.state = "cancelling"
        order.save()
    finish(order)


def history(user: int) -> list[object]:
    orders = Order.objects.filter(user=user).order_by("-pk").prefetch_related("items__product")
    return [(x.state, x.total, sorted(item.product.name for item in x.items.all())) for x in orders]
