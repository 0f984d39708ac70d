from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0162_untidy_level"),
    ]

    operations = [
        migrations.AddField(
            model_name="observedtopic",
            name="cause",
            field=models.CharField(
                blank=True,
                choices=[("login_refused", "Login Refused"), ("not_looked_up", "Not Looked Up")],
                db_default="",
                default="",
                max_length=20,
            ),
        ),
    ]
