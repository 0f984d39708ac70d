from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0090_open_enums"),)

    operations = (migrations.AddField("visit", "earlier_round", models.PositiveIntegerField(null=True)),)
