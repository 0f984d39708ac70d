"""A key that the real release 0.5.0 has logged is withheld after the upgrade."""

import lzma
import os
import subprocess

import pytest

from server.launching.embedded import find_postgres_bin
from tests.formats.restoring import FORMATS, create_database, manage
from tests.released.old_code import check_out
from tests.withholding.traces import KEY, MARK

pytestmark = pytest.mark.long("released")
PASTE = f"""
from registry.models import Person
from registry.services.authoring import integrations, revisions
from registry.services.review import threads
ann = Person.objects.get(username="ann")
draft = integrations.create(name="Accident", slug="accident", by=ann).current
for purpose in ("Use {KEY[:14]} here", "Use {KEY} here", "x " * 90 + "{KEY}", "Removed"):
    draft = revisions.save(draft, dict(overview=dict(purpose=purpose)), by=ann, if_match=draft.etag)
threads.open_thread(draft, path="", text="Was it {KEY}?", by=ann)
"""
WITHHOLD = f"""
from django.core.management import call_command
from django.test import Client
from registry.models import Person
client = Client()
client.force_login(Person.objects.filter(groups__name="administrators").first())
def count_leaks():
    urls = ("/trail/?each=1", "/trail/export.csv", "/integrations/accident/design/")
    return sum(b"{MARK}" in client.get(url).getvalue() for url in urls)
before = count_leaks()
assert client.post("/withheld/new/", dict(text="{KEY}", reason="A pasted key")).status_code == 302
print("leaks:", before, count_leaks())
call_command("verify", "--all")
call_command("verify_trail")
"""


def test_a_key_that_the_last_release_logged_is_withheld(tmp_path):
    check_out("c67b8fe", tmp_path)
    with create_database(f"accident_{os.getpid()}") as url:
        command = [str(find_postgres_bin() / "psql"), "-q", "-v", "ON_ERROR_STOP=1", url]
        subprocess.run(command, input=lzma.decompress(FORMATS[4].read_bytes()), stdout=subprocess.DEVNULL, check=True)
        manage(url, "shell", "--no-imports", "-c", PASTE, checkout=tmp_path)
        manage(url, "migrate")
        assert "leaks: 3 0" in manage(url, "shell", "--no-imports", "-c", WITHHOLD)
