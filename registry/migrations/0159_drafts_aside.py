from django.conf import settings
from django.db import migrations, models


class Migration(migrations.Migration):
    """Two models and two fields have other names. Their tables and columns keep their own."""

    dependencies = [("registry", "0158_credential_failures")]

    operations = [
        migrations.SeparateDatabaseAndState(
            state_operations=[
                migrations.AlterModelTable("shelveddraft", "registry_shelveddraft"),
                migrations.AlterModelTable("shelveddescription", "registry_shelveddescription"),
                migrations.RenameModel("ShelvedDraft", "DraftAside"),
                migrations.RenameModel("ShelvedDescription", "DescriptionAside"),
                migrations.RenameField("draftaside", "shelved_at", "put_aside_at"),
                migrations.RenameField("draftaside", "shelved_by", "put_aside_by"),
                migrations.AlterField("draftaside", "put_aside_at", models.DateTimeField(db_column="shelved_at")),
                migrations.AlterField(
                    "draftaside",
                    "put_aside_by",
                    models.ForeignKey(
                        settings.AUTH_USER_MODEL, models.PROTECT, related_name="+", db_column="shelved_by_id"
                    ),
                ),
            ]
        ),
    ]
