"""Does nothing. Every released database is past it, and a new one has nothing to index."""

from django.db import migrations


class Migration(migrations.Migration):
    dependencies = (("registry", "0007_search"),)
