"""A retirement makes no release, so the settings server learns of it by the number that it watches for tokens."""

from django.db import migrations

SQL = """
CREATE TRIGGER retirement_is_counted AFTER UPDATE OF state ON registry_integration
    FOR EACH ROW WHEN (NEW.state = 'retired' AND OLD.state <> 'retired')
    EXECUTE FUNCTION registry_count_token_change();
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0194_member_counts"),)

    operations = (migrations.RunSQL(SQL, "DROP TRIGGER retirement_is_counted ON registry_integration"),)
