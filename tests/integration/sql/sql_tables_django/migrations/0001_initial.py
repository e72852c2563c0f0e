from django.db import migrations, models


class Migration(migrations.Migration):
    initial = True
    operations = [
        migrations.CreateModel("Country", [
            ("code", models.CharField(max_length=2, primary_key=True, serialize=False)),
            ("name", models.CharField(max_length=40))]),
        migrations.CreateModel("Order", [
            ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False,
                                       verbose_name="ID")),
            ("number", models.PositiveIntegerField()),
            ("amount", models.DecimalField(max_digits=7, decimal_places=2))]),
        migrations.CreateModel("Customer", [
            ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False,
                                       verbose_name="ID")),
            ("name", models.CharField(max_length=40)),
            ("country", models.ForeignKey("shop.Country", models.PROTECT))]),
        # makemigrations often adds a foreign key afterwards. So the table lacks its key at first.
        migrations.AddField("Order", "customer", models.ForeignKey(
            "shop.Customer", models.CASCADE, related_name="orders"))]
