"""An e-mail can be given up."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0101_documentation_keywords"),)

    operations = (migrations.AddField("outboxmessage", "given_up_at", models.DateTimeField(null=True)),)
