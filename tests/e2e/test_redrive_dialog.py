"""A person sees the whole decision of a redrive, and its button, without scrolling."""

import copy
from datetime import timedelta
from typing import Any

import pytest
from django.urls import reverse
from django.utils import timezone
from playwright.sync_api import expect

from registry.models import Environment, RedriveJob
from tests import letters
from tests.e2e.sessions import open_as
from tests.e2e.streams import stream as stream
from tests.on_call import ops_on_call as ops_on_call
from tests.registry.dead_letters.redrives import redriving

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True)]
SCREEN = {"width": 1366, "height": 768}


@pytest.fixture
def design_document(stream):
    document = copy.deepcopy(redriving.build_document(stream.name))
    document["contracts"][0]["errors"].append({"status": "409", "code": "CONFLICT", "action": "skip_as_duplicate"})
    document["topics"][0]["consumer_groups"] = ["payment-workers", "audit", "mailer"]
    document["ordering"] = [{"topic": stream.name, "guarantee": "strict", "scope": "orderId"}]
    return document


@pytest.fixture
def dialog(live_server, context, approved, stream, ops_on_call):
    Environment.objects.update(second_person="never")
    source = redriving.create_source(approved, stream.name, by=ops_on_call)
    columns: dict[str, Any] = {
        "headers": (("x-registry-group", "payment-workers"), ("x-registry-topic", stream.name)),
        "consumer": "payment-workers",
        "origin_conflict": "",
        "died_at": timezone.now() - timedelta(minutes=1),
    }
    kinds = (
        (47, {"error_class": "UnknownTenantException"}),
        (8, {"error_class": "OperationalError"}),
        (3, {"schema_problem": "total is missing"}),
        (2, {"message": "HTTP 409 CONFLICT"}),
        (1, {"message": "HTTP 400 VALIDATION_ERROR"}),
    )
    for count, kind in kinds:
        for _ in range(count):
            letters.create_letter(source, **{**columns, **kind})
    page = context.new_page()
    page.set_viewport_size(SCREEN)
    open_as(page, live_server.url, ops_on_call)
    page.goto(live_server.url + reverse("redrive-new", args=[source.pk]))
    return page


@pytest.mark.long("browser")
def test_the_decision_fits_one_screen_and_follows_the_ticks(dialog):
    expect(dialog.get_by_role("heading", level=1)).to_have_text("Redrive 55 of 61 messages")
    expect(dialog.locator("#route")).to_contain_text("→ payment-workers")
    expect(dialog.locator("#groups .amount")).to_have_text(["55", "3", "2", "1"])
    assert dialog.locator("#worst, #checks > [data-state=attention]").count() >= 3
    for part in ("h1", "#worst", "#groups", "#checks", "#reason", "#send"):
        expect(dialog.locator(part)).to_be_in_viewport(ratio=1)

    dialog.get_by_label("must not be retried").check()
    expect(dialog.locator("#send")).to_have_text("Redrive 56 messages")
    expect(dialog.get_by_label("must not be retried")).to_be_focused()
    dialog.locator("#send").click()
    expect(dialog.locator("#retry .error")).to_contain_text("A reason is needed, because the design says not to send")
    dialog.get_by_label("What has changed since they failed?").fill("The rule was wrong")
    dialog.locator("#send").click()
    expect(dialog.get_by_role("heading", name="Preparing", exact=True)).to_be_visible()
    job = RedriveJob.objects.get()
    assert (job.included, job.override_reason) == (["do_not_retry"], "The rule was wrong")
