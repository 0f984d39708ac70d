"""An index of the open reviews that other teams sign than their records name."""

from django.db import migrations, models
from django.db.models import Q

from registry.migrations._indexes import add_concurrently


class Migration(migrations.Migration):
    atomic = False
    dependencies = (("registry", "0062_page_indexes"),)

    operations = (
        add_concurrently(
            "review",
            models.Index(
                fields=("revision",),
                condition=Q(state="open", requirement__has_key="teams"),
                name="review_open_with_other_teams",
            ),
        ),
    )
