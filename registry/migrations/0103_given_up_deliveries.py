"""An index for the deliveries that were given up, which the self-check looks for."""

from django.db import migrations, models

from registry.migrations._indexes import add_concurrently

INDEX = models.Index(fields=["next_attempt_at"], condition=models.Q(state="given_up"), name="delivery_given_up")


class Migration(migrations.Migration):
    atomic = False
    dependencies = (("registry", "0102_given_up_messages"),)

    operations = (add_concurrently("delivery", INDEX),)
