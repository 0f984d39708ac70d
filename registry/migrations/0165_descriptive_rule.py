from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0164_guessed_expiries_and_rereading"),
    ]

    operations = [
        migrations.AddField(
            model_name="organisation",
            name="has_descriptive_rule",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddConstraint(
            model_name="organisation",
            constraint=models.CheckConstraint(
                condition=models.Q(("has_wording_rule", True), ("has_descriptive_rule", False), _connector="OR"),
                name="organisation_descriptive_rule_includes_wording",
            ),
        ),
    ]
