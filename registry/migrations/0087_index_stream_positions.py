from django.db import migrations, models

from ._indexes import add_concurrently


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("registry", "0086_conventions")]

    operations = [
        add_concurrently(
            "deadletter",
            models.Index(
                fields=["source", "stream_position"],
                condition=~models.Q(stream_position=""),
                name="letter_by_stream_position",
            ),
        )
    ]
