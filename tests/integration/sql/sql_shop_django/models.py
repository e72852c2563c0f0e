"""`db_constraint=False` marks the foreign keys that a sharded database cannot have."""

from django.db import models


class User(models.Model):
    name = models.CharField(max_length=40, unique=True)

    class Meta:
        db_table = "users"


class Product(models.Model):
    name = models.CharField(max_length=40, unique=True)
    price = models.IntegerField()

    class Meta:
        db_table = "products"


class Stock(models.Model):
    product = models.OneToOneField(Product, models.CASCADE, primary_key=True, db_constraint=False)
    units = models.IntegerField()

    class Meta:
        db_table = "stock"


class Reservation(models.Model):
    order_id = models.BigIntegerField(primary_key=True)
    state = models.CharField(max_length=12)

    class Meta:
        db_table = "reservations"


class Wallet(models.Model):
    user = models.OneToOneField(User, models.CASCADE, primary_key=True)
    balance = models.IntegerField()

    class Meta:
        db_table = "wallets"


class CartItem(models.Model):
    user = models.ForeignKey(User, models.CASCADE)
    product = models.ForeignKey(Product, models.CASCADE)
    units = models.IntegerField()

    class Meta:
        db_table = "cart_items"
        unique_together = [("user", "product")]


class Order(models.Model):
    user = models.ForeignKey(User, models.CASCADE, related_name="orders")
    state = models.CharField(max_length=12, db_index=True)
    total = models.IntegerField()

    class Meta:
        db_table = "orders"


class Item(models.Model):
    user = models.ForeignKey(User, models.CASCADE)
    order = models.ForeignKey(Order, models.CASCADE, related_name="items", db_constraint=False)
    product = models.ForeignKey(Product, models.PROTECT)
    units = models.IntegerField()

    class Meta:
        db_table = "order_items"
