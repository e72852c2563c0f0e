from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("shop", "0002_columns")]
    operations = [
        migrations.AddIndex("Order", models.Index(fields=["status"], name="by_status")),
        migrations.AlterUniqueTogether("Order", {("customer", "number")})]
