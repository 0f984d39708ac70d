"""When consumers last reported a dead letter."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0187_alertmanager_clusters"),)

    operations = (migrations.AddField(model_name="messagehour", name="dead_at", field=models.DateTimeField(null=True)),)
