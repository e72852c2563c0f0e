"""Migrates the database `site` at the port in the first argument, uses it through Django's ORM,
and migrates it back. Prints what it has seen, without the generated ids."""

import json
import sys
from decimal import Decimal

import django
from django.apps import apps
from django.conf import settings
from django.contrib.auth import authenticate, get_user_model
from django.core.management import call_command
from django.db import IntegrityError, connection, transaction
from django.db.migrations.executor import MigrationExecutor
from django.db.models import Avg, Count, F, Max, Sum

CUSTOMERS = 12


def configure(port: str) -> None:
    settings.configure(
        SECRET_KEY="only for this test", DEFAULT_AUTO_FIELD="django.db.models.BigAutoField",
        PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],
        DATABASES={"default": {"ENGINE": "django.db.backends.mysql", "HOST": "127.0.0.1",
                               "PORT": port, "NAME": "site", "USER": "app", "PASSWORD": "a"}},
        INSTALLED_APPS=["sql_tables_django", *(f"django.contrib.{name}" for name in (
            "admin", "auth", "contenttypes", "sessions"))])
    django.setup()


def migrate(*target: str) -> None:
    call_command("migrate", *target, verbosity=0, skip_checks=True)


def fill() -> None:
    """With the models of the first migration, so that the later ones meet rows."""
    old = MigrationExecutor(connection).loader.project_state(("shop", "0001_initial")).apps
    country, customer, order = (old.get_model("shop", x) for x in ("Country", "Customer", "Order"))
    for code in "de", "fr":
        country.objects.create(code=code, name=code.upper())
    for i in range(CUSTOMERS):
        with transaction.atomic():
            buyer = customer.objects.create(name=f"buyer {i:02}", country_id=("de", "fr")[i % 2])
            order.objects.bulk_create(
                order(customer=buyer, number=n, amount=Decimal("9.99") * (i + n))
                for n in range(i % 4))


def use_one_customer() -> list[object]:
    customers, orders = (apps.get_model("shop", x).objects for x in ("Customer", "Order"))
    buyer = customers.get(name="buyer 03")
    with transaction.atomic():
        customers.select_for_update().get(pk=buyer.pk)
        buyer.orders.create(number=10, amount=1)
        try:
            with transaction.atomic():
                buyer.orders.create(number=11, amount=1)
                buyer.orders.create(number=10, amount=2)
        except IntegrityError:
            buyer.points = 0
        buyer.save()
        buyer.orders.filter(number__lt=2).update(status="paid")
    _, is_new = buyer.orders.get_or_create(number=10, defaults={"amount": 5})
    return [is_new, list(orders.filter(customer=buyer).order_by("number")
                         .values_list("number", "amount", "status", "customer__points"))]


def use_all_customers() -> list[object]:
    """Django saves and deletes a row by its id, which does not name the slot of an order."""
    customers, orders = (apps.get_model("shop", x).objects for x in ("Customer", "Order"))
    with connection.cursor() as cursor:
        cursor.execute("SET @troupe_transactions = 'several'")
    order = orders.order_by("-amount", "number").first()
    order.status = "sent"
    order.save()
    return [
        customers.filter(country="fr").update(points=F("points") + 1),
        customers.get(name="buyer 07").delete(),
        orders.count(), orders.filter(status="sent").exists(),
        orders.aggregate(Sum("amount"), Avg("amount"), Max("number")),
        list(orders.values("status").annotate(n=Count("id")).filter(n__gt=0).order_by("status")),
        list(orders.values_list("number", flat=True).distinct().order_by("-number")),
        [(x.name, x.n) for x in customers.annotate(n=Count("orders")).order_by("-n", "name")[1:6]],
        [(x.number, x.customer.name, x.customer.country.name) for x in
         orders.select_related("customer__country").order_by("amount", "customer__name")[:5]],
        [(x.name, x.points, len(x.orders.all())) for x in
         customers.prefetch_related("orders").order_by("name")]]


def main() -> None:
    configure(sys.argv[1])
    migrate("shop", "0001")
    fill()
    migrate()
    call_command("makemigrations", check=True, dry_run=True, verbosity=0, skip_checks=True)
    get_user_model().objects.create_superuser("ann", password="secret")
    seen = [str(authenticate(username="ann", password="secret")), use_one_customer(),
            use_all_customers()]
    migrate("shop", "0001")
    with connection.cursor() as cursor:
        cursor.execute("SELECT * FROM shop_order")
        seen.append([cursor.rowcount, [x[0] for x in cursor.description]])
        cursor.execute("DELETE FROM shop_order")  # Only an empty table may lose its key.
    migrate("shop", "zero")
    print(json.dumps([*seen, connection.introspection.table_names()], default=str))


main()
