"""What a shop and its back office do, as one writes it for a single server."""

from collections.abc import Callable

from django.core.paginator import Paginator
from django.db import transaction
from django.db.models import Count, Exists, F, OuterRef, Sum

from . import flows
from .models import CartItem, Item, Order, Product, Stock, User, Wallet

users, products, orders, carts = User.objects, Product.objects, Order.objects, CartItem.objects


def register() -> None:
    Wallet.objects.create(user=users.create(name="new"), balance=0)


@transaction.atomic
def add_product() -> None:
    Stock.objects.create(product=products.create(name="vase", price=9), units=3)


def ship() -> None:
    order = orders.get(pk=4)
    order.state = "sent"
    order.save()


def page() -> list[object]:
    pages = Paginator(orders.select_related("user").order_by("-total", "pk"), 3)
    return [pages.count, [x.user.name for x in pages.page(2)]]


OPERATIONS: dict[str, Callable[[], object]] = {
    "register": register,
    "log in": lambda: users.get(name="user 1").pk,
    "rename a user": lambda: users.filter(pk=2).update(name="renamed"),
    "add a product": add_product,
    "change a price": lambda: products.filter(pk=3).update(price=F("price") + 1),
    "list products in stock": lambda: list(
        products.filter(stock__units__gt=0).order_by("name").values_list("name", "stock__units")),
    "add to a cart": lambda: carts.get_or_create(user_id=1, product_id=3, defaults={"units": 1})[1],
    "change a cart": lambda: carts.update_or_create(
        user_id=2, product_id=1, defaults={"units": 5})[1],
    "remove from a cart": lambda: carts.get(user=3, product=1).delete(),
    "sum a cart": lambda: carts.filter(user=1).aggregate(x=Sum(F("units") * F("product__price"))),
    "place": lambda: flows.place(1),
    "pay": lambda: flows.pay(2),
    "cancel": lambda: flows.cancel(3),
    "ship": ship,
    "list a user's orders": lambda: flows.history(1),
    "show an order with its items": lambda: list(
        orders.get(pk=5).items.order_by("product").values_list("product__name", "units")),
    "show a user with orders": lambda: users.annotate(n=Count("orders")).get(pk=1).n,
    "delete an order": lambda: orders.get(pk=6).delete(),
    "page through all orders": page,
    "sum by state": lambda: list(orders.values("state").annotate(Sum("total")).order_by("state")),
    "count buyers": lambda: orders.values("user").distinct().count(),
    "rank products": lambda: list(
        Item.objects.values("product__name").annotate(n=Sum("units")).order_by("-n")[:2]),
    "find orders by product": lambda: orders.filter(items__product=1).count(),
    "find users without orders": lambda: users.filter(
        ~Exists(orders.filter(user=OuterRef("pk")))).count(),
    "place with stock in one transaction": transaction.atomic(lambda: flows.place(7)),
    "expire the orders of all users": lambda: orders.filter(
        state__in=["placed", "paid"]).update(state="expired"),
    "delete a user with all rows": lambda: users.get(pk=8).delete(),
}
