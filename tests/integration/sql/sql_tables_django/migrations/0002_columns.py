from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("shop", "0001_initial")]
    operations = [
        migrations.AddField("Customer", "points", models.IntegerField(default=7)),
        migrations.AddField("Order", "status", models.CharField(max_length=20, default="new")),
        migrations.AlterField("Order", "amount",
                              models.DecimalField(max_digits=9, decimal_places=2))]
