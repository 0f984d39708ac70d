"""The defaults are the rules that applied before, so an upgrade changes no review."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0082_mask_letters_again"),)

    operations = (
        migrations.AddField("organisation", "has_wording_rule", models.BooleanField(db_default=False, default=False)),
        migrations.AddField(
            "organisation", "requires_completeness", models.BooleanField(db_default=True, default=True)
        ),
    )
