"""The static files that production serves."""

import re

import pytest
from django.core.management import call_command


@pytest.mark.long("servers")
def test_collected_files_are_those_that_pages_load(client, db, settings, tmp_path):
    settings.STATIC_ROOT = tmp_path
    settings.STORAGES = settings.STORAGES | {"staticfiles": {"BACKEND": "server.static_files.Storage"}}
    call_command("collectstatic", interactive=False, verbosity=0)

    pages = "".join(client.get(path).text for path in ("/sign-in/", "/api/docs/swagger/"))
    loaded = {tmp_path / name for name in re.findall(r'"/static/([^"]+)"', pages)}
    assert all(file.exists() for file in loaded)
    [viewer] = tmp_path.glob("drf_spectacular_sidecar/**/*.js")
    assert viewer in loaded
    assert viewer.with_suffix(".js.gz").exists()
    assert [file for file in tmp_path.rglob("*.gz") if not re.search(r"\.[0-9a-f]{12}\.", file.name)] == []
