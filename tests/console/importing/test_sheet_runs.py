"""A confirmed sheet is imported once, all or nothing, and a large one in the worker."""

import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from django.db import connection

from registry import tasks
from registry.background.acting import MAX_IN_REQUEST
from registry.models import Integration, System
from tests.console.browsing import form, sign_in, text
from tests.console.importing.sheet_previews import upload
from tests.sheets import save_sheet

pytestmark = pytest.mark.slow
LARGE = MAX_IN_REQUEST + 1


def write_sheet(count):
    rows = [f"Flow {number},Shop,Bank {number},REST,3,Pays" for number in range(count)]
    return "\n".join(("Name,Consumer,Provider,Protocol,Retries,Purpose", *rows))


def preview(client, person, sheet):
    url = upload(client, person, sheet)
    return url, form(client.get(url), "assignments")


@pytest.mark.long("importing")
def test_a_large_sheet_runs_in_the_worker_and_its_result_repeats_what_stayed_text(client, ann):
    url, fields = preview(client, ann, write_sheet(LARGE))
    progress_url = client.post(url, fields)["Location"]
    assert "Waiting for the worker" in text(client.get(progress_url))
    assert client.post(url, fields)["Location"] == client.get(url)["Location"] == progress_url
    assert not System.objects.exists()

    tasks.continue_imports()

    page = text(client.get(progress_url, follow=True))
    assert f"Created: {LARGE} drafts." in page and f"Kept as text: {LARGE} settings" in page
    assert Integration.objects.count() == LARGE


@pytest.mark.long("importing")
def test_a_refused_last_row_leaves_nothing_and_brings_the_preview_back(client, ann):
    url, fields = preview(client, ann, write_sheet(LARGE) + "\nNew,Shop,Tax,REST,,")
    progress_url = client.post(url, fields | {"means:words:Purpose": "take"})["Location"]

    tasks.continue_imports()

    page = client.get(progress_url)
    assert f"line {LARGE + 2}: slug: is reserved" in text(page)
    assert form(page, "assignments")["means:words:Purpose"] == "take" and f'action="{url}"' in page.text
    assert not System.objects.exists() and not Integration.objects.exists()


@pytest.mark.long("importing")
def test_the_worker_refuses_a_plan_whose_effect_has_changed(client, ann):
    url, fields = preview(client, ann, write_sheet(LARGE))
    progress_url = client.post(url, fields)["Location"]
    save_sheet(write_sheet(1), ann)

    tasks.continue_imports()

    page = text(client.get(progress_url))
    assert "The registry has changed since the preview." in page and f"{LARGE - 1} new integrations have" in page
    assert Integration.objects.count() == 1


def test_a_later_press_shows_the_result_of_the_first(client, ann):
    url, fields = preview(client, ann, write_sheet(2))
    for _ in range(2):
        assert "Created: 2 drafts." in text(client.post(url, fields, follow=True))
    assert Integration.objects.count() == 2


@pytest.mark.long("importing")
def test_both_presses_of_a_double_click_show_the_result(transactional_db, ann):
    clients = [sign_in(ann), sign_in(ann)]
    url, fields = preview(clients[0], ann, write_sheet(5))
    start = threading.Barrier(2)

    def press(client):
        start.wait()
        try:
            return text(client.post(url, fields, follow=True))
        finally:
            connection.close()

    with ThreadPoolExecutor(2) as pool:
        assert ["Created: 5 drafts." in page for page in pool.map(press, clients)] == [True, True]
    assert Integration.objects.count() == 5
