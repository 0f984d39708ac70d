from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0100_retry_indexes"),)

    operations = (
        migrations.AddField("organisation", "documentation_keywords", models.JSONField(db_default=[], default=list)),
        migrations.AddField("review", "documentation_keywords", models.JSONField(db_default=[], default=list)),
    )
