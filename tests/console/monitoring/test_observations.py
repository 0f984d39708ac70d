"""The lists and their actions, the measurements in the editor and the review, the map, and the API."""

import pytest

from registry.authoring import corrections, revisions
from registry.models import Integration, Membership, NameRule, Observation, Revision, TelemetryServer
from registry.monitoring.observations import comparing, name_rules
from registry.review import submitting
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import OpenBlock
from tests.queries import QueryLimit
from tests.telemetry import SLOW, Calls, answer_with, observe, run_canned_server

pytestmark = pytest.mark.usefixtures("approved")
PAYMENTS = "/integrations/orders-to-payments"
MARKUP = "<script>alert(1)</script>"


@pytest.fixture
def observed(approved):
    observe(
        Calls(shares=SLOW),
        Calls("payment-service", MARKUP, 30),
        Calls("cron", "payments.example", 900),
        minutes_ago=(2, 1, 0),
    )


def test_without_telemetry_the_pages_say_not_observed(ann):
    assert "Not set up: No Prometheus is connected" in text(sign_in(ann).get("/problems/?source=differences"))
    assert "Nothing to compare yet" in text(sign_in(ann).get(f"{PAYMENTS}/?show=observed"))


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("path", "max_queries", "expected"),
    [
        ("/problems/?source=undesigned", 20, "Is it payment-service?"),
        ("/problems/?source=differences", 15, "attempt timeout 2 s, read timeout 2 s"),
        ("/problems/?source=differences&environment=staging", 15, "Nothing matches."),
        ("/observations/names/", 10, "No decisions yet"),
        ("/connections/", 10, "OpenTelemetry HTTP client: 3 pairs"),
        ("/observations/telemetry/production/", 10, "Disconnect Production"),
        (f"{PAYMENTS}/?show=observed", 25, "How long calls take"),
    ],
)
def test_pages_have_a_fixed_number_of_queries(observed, ada, path, max_queries, expected):
    browser = sign_in(ada)
    with QueryLimit(max_queries):
        page = browser.get(path)
    assert expected in text(page)


@pytest.mark.long("monitoring")
def test_names_stay_text_in_the_list_and_on_the_map(observed, ann):
    entry = Observation.objects.get(provider=MARKUP)
    for path in (
        "/problems/?source=undesigned",
        "/landscape/",
        f"/observations/{entry.pk}/names/provider/",
    ):
        page = sign_in(ann).get(path).content.decode()
        assert "&lt;script&gt;" in page
        assert MARKUP not in page
    assert sign_in(ann).get("/landscape/").content.count(b'is-undesigned" data-from') == 2
    assert "Without a design" in text(sign_in(ann).get("/landscape/", {"selected": MARKUP}))


@pytest.mark.slow
def test_selected_entries_become_drafts_once(observed, ann, mallory):
    selected = {
        "draft": "",
        "consumer_team": "payments",
        "selected": [*Observation.objects.filter(state="undesigned").values_list("pk", flat=True), "x"],
    }
    assert sign_in(mallory).post("/observations/decide/", selected).status_code == 403
    assert "2 of 2 drafted." in text(sign_in(ann).post("/observations/decide/", selected, follow=True))
    assert "2 of 2 drafted." in text(sign_in(ann).post("/observations/decide/", selected, follow=True))
    assert Integration.objects.count() == 3
    page = sign_in(ann).get("/problems/?source=undesigned")
    assert b'href="/systems/cron/"' in page.content
    assert "which system is it" not in text(page) and "Is it" not in text(page)


def select_all():
    return list(Observation.objects.current().filter(state="undesigned").values_list("pk", flat=True))


@pytest.mark.long("monitoring")
def test_a_selection_follows_entries_whose_name_became_a_system(approved, ann):
    observe(*(Calls(caller, "tax api", 90) for caller in ("cron", "shop", "till")), minutes_ago=(2, 1, 0))
    first, *others = select_all()
    browser, posted = sign_in(ann), {"draft": "", "consumer_team": "payments"}
    browser.post("/observations/decide/", posted | {"selected": first})
    comparing.compare()
    assert not set(others) & set(select_all())
    page = text(browser.post("/observations/decide/", posted | {"selected": others}, follow=True))
    assert "2 of 2 drafted." in page and "has changed" not in page
    assert Integration.objects.filter(slug__endswith="-to-tax-api").count() == 3


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("action", "outcome"), [("decide", "1 of 3 drafted."), ("ignore", "1 pair ignored.")])
def test_selected_entries_that_left_the_list_are_counted(observed, ann, action, outcome):
    posted = {"consumer_team": "payments", "selected": [*select_all(), 999_999]}
    name_rules.ignore("cron", by=ann)
    comparing.compare()
    page = text(sign_in(ann).post(f"/observations/{action}/", posted, follow=True))
    assert "The list has changed: 2 of 3 selected are no longer in it." in page and outcome in page


@pytest.mark.long("monitoring")
def test_a_mistyped_team_is_refused_and_a_new_one_is_named(observed, ada):
    ada.groups.add(sample_data.get_group("lead-architects"))
    posted = {"draft": Observation.objects.get(consumer="cron").pk, "consumer_team": "Paymnets"}
    assert "looks mistyped. Write Payments," in text(sign_in(ada).post("/observations/decide/", posted, follow=True))
    page = sign_in(ada).post("/observations/decide/", posted | {"consumer_team": "Batch jobs"}, follow=True)
    assert "Added to the catalog: team Batch jobs, system cron and system payments.example." in text(page)


@pytest.mark.long("monitoring")
def test_a_missing_answer_is_named_once_and_the_selection_stays(observed, ann):
    keys = select_all()
    browser, posted = sign_in(ann), {"selected": keys}
    page = browser.post("/observations/submit/", posted, follow=True)
    assert text(page).count("of the providers” is missing") == 1 and page.context["selected_keys"] == set(keys)
    page = browser.post("/observations/submit/", posted | {"consumer_team": "payments"}, follow=True)
    assert "and 1 more: Criticality is not stated." in text(page) and "2 of 2 drafted." in text(page)


@pytest.mark.long("monitoring")
def test_calls_are_without_a_draft_once_it_is_deleted(observed, ann):
    entry = Observation.objects.get(consumer="cron")
    sign_in(ann).post("/observations/decide/", {"draft": entry.pk, "consumer_team": "payments"})
    integration = Integration.objects.latest("pk")
    overview = text(sign_in(ann).get(f"/integrations/{integration.slug}/"))
    assert "Expected load: not stated. Usually 900 a minute" in overview
    corrections.delete(integration, by=ann)
    assert "Not approved yet" not in text(sign_in(ann).get("/problems/?source=undesigned"))


@pytest.mark.long("monitoring")
def test_ignoring_can_be_undone(observed, ann):
    browser = sign_in(ann)
    page = browser.post("/observations/ignore/", {"ignore": Observation.objects.get(consumer="cron").pk}, follow=True)
    assert "cron" not in text(page)
    browser.post("/observations/names/undo/", {"undo": NameRule.objects.get(name="cron", callee="payments.example").pk})
    assert not NameRule.objects.exists()


@pytest.mark.slow
def test_a_proposed_fix_has_its_measurements_in_the_editor_and_the_review(observed, ann, cora):
    url = f"/observations/{Observation.objects.get(kind='timeout').pk}/fix/"
    assert sign_in(cora).post(url).status_code == 403
    editor = sign_in(ann).post(url, follow=True)
    assert "Production (telemetry) · 7 minutes of traffic" in text(editor)
    block, address = OpenBlock(ann, "contracts[payments-api].policy.timeouts"), "contracts.0.policy.timeouts.read_ms"
    proposed = block.fields[address]
    block.save({address: "1000"})
    assert "had an attempt that took longer than 1 s" in text(sign_in(ann).get(f"{PAYMENTS}/submit/"))
    block.save({address: proposed})
    draft = Revision.objects.latest("number")
    assert not [finding for finding in revisions.list_findings(draft) if finding.severity == "error"]
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note=draft.change_note, justification="Measured")
    review = text(sign_in(cora).get(f"{PAYMENTS}/review/"))
    assert "How long calls take payments-api · Production (telemetry)" in review
    assert "Timeout below the measured p99 in Production." in review


@pytest.mark.long("monitoring")
def test_monitoring_names_its_source(observed, ann, without_triggers):
    assert "Calls in the last hour" in text(sign_in(ann).get(f"{PAYMENTS}/?show=checks"))
    assert sign_in(ann).get(f"{PAYMENTS}/monitoring/charts/?format=json").json()["sources"] == [
        "OpenTelemetry HTTP client"
    ]
    without_triggers("UPDATE registry_release SET released_at = now() - interval '20 days'")
    assert "No calls were measured before or after it." in text(
        sign_in(ann).get(f"{PAYMENTS}/live/diff/?environment=production&to=1")
    )


def test_the_form_names_problems_and_never_shows_the_secret(ada, ann):
    url, settings = (
        "/observations/telemetry/staging/",
        {"url": "prometheus", "secret": "open-up", "silent_after_minutes": 60},
    )
    assert sign_in(ann).post(url, settings).status_code == 403
    assert "Write it like https://prometheus.example.com" in text(sign_in(ada).post(url, settings))
    sign_in(ada).post(url, settings | {"url": "https://prometheus.example.com/"})
    assert b"open-up" not in sign_in(ada).get(url).content
    assert "Prometheus hasn't been read yet. Entries may be missing." in text(sign_in(ann).get("/problems/"))
    sign_in(ada).post(f"{url}disconnect/")
    assert not TelemetryServer.objects.exists()


@pytest.mark.long("monitoring")
def test_the_api_lists_by_traffic(observed, ann):
    browser = sign_in(ann)
    page = browser.get("/api/v1/observations?state=undesigned&size=1").json()
    assert [(entry["consumer"], entry["calls_per_minute"]) for entry in page["items"]] == [("cron", 900)]
    assert [entry["provider"] for entry in browser.get(page["next"]).json()["items"]] == [MARKUP]
    assert [environment["state"] for environment in page["telemetry"]] == ["not_connected", "not_connected", "working"]
    assert browser.get("/api/v1/observations?state=agrees").status_code == 422


@pytest.mark.slow
def test_external_people_only_see_their_own(observed, catalog):
    erik = sample_data.create_person("erik", "Erik Extern", group="architects")
    erik.is_external = True
    erik.save()
    assert sign_in(erik).get("/api/v1/observations").json()["items"] == []
    Membership.objects.create(person=erik, team=catalog.teams["payments"])
    page = sign_in(erik).get("/api/v1/observations").json()
    assert ({entry["integration"] for entry in page["items"]}, page["telemetry"]) == ({"orders-to-payments"}, [])
    assert "cron" not in text(sign_in(erik).get("/problems/")) + text(sign_in(erik).get("/landscape/"))
    assert sign_in(erik).get("/observations/names/").status_code == 403


@pytest.mark.long("monitoring")
def test_the_page_of_a_pair_has_a_fixed_number_of_queries(observed, ada):
    browser, entry = sign_in(ada), Observation.objects.filter(state="different").earliest("pk")
    with QueryLimit(15):
        page = browser.get("/observations/calls/", entry.query)
    assert "Calls a second" in text(page)


@pytest.mark.parametrize(
    ("answer", "message", "path"),
    [
        (answer_with(), "Saved. The server responds.", "/connections/"),
        (lambda _: (401, b""), "test failed. The server refuses the credentials", "/observations/telemetry/staging/"),
    ],
)
def test_saving_a_server_tests_the_connection(ada, answer, message, path):
    with run_canned_server(answer) as (url, _):
        fields = {"url": url, "silent_after_minutes": 60}
        page = sign_in(ada).post("/observations/telemetry/staging/", fields, follow=True)
    assert message in text(page)
    assert (page.request["PATH_INFO"], TelemetryServer.objects.get().url) == (path, url)
