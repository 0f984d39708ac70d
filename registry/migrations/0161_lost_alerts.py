from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0160_search_word_order"),
    ]

    operations = [
        migrations.AddField(
            model_name="alert",
            name="lost_at",
            field=models.DateTimeField(null=True),
        ),
    ]
