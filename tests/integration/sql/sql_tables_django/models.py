from django.db import models


class Country(models.Model):
    code = models.CharField(max_length=2, primary_key=True)
    name = models.CharField(max_length=40)


class Customer(models.Model):
    name = models.CharField(max_length=40)
    country = models.ForeignKey(Country, models.PROTECT)
    points = models.IntegerField(default=7)


class Order(models.Model):
    customer = models.ForeignKey(Customer, models.CASCADE, related_name="orders")
    number = models.PositiveIntegerField()
    amount = models.DecimalField(max_digits=9, decimal_places=2)
    status = models.CharField(max_length=20, default="new")

    class Meta:
        unique_together = [("customer", "number")]
        indexes = [models.Index(fields=["status"], name="by_status")]
