"""What the pages say about the calls of the filled template is what a real provider receives from the Python SDK."""

import random
import re
import threading
from collections import Counter
from contextlib import suppress
from copy import deepcopy
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace

import grpc
import pytest
from bs4 import BeautifulSoup
from integration_registry import CircuitOpen, LimitReached, OfflineRegistry, calls, for_grpc
from integration_registry.settings import parse_defaults

from console.releases.release_comparison import apply_override
from registry.delivery.document import compile_settings
from registry.design.diff import assess
from registry.design.record import documents, retried_failures
from registry.design.rules import check
from registry.importers.base import ImportOptions
from registry.importers.documents import design_document as importer
from registry.models import Integration, Override, Release, Revision
from registry.releases import overrides
from registry.releases.plans.loading import load_plan
from registry.releases.plans.notes import list_notes
from registry.releases.plans.state import Action, Step
from registry.telemetry.call_effects import list_changes
from server.places import PROJECT
from tests.console.browsing import sign_in, text
from tests.overviews.company import Company
from tests.overviews.transfers import go_live

pytestmark = pytest.mark.slow
PAGE = "/integrations/payments/"
STATUSES = (400, 403, 404, 408, 409, 422, 429, 500, 501, 502, 503, 504)
RETRYABLE = (408, 429, 500, 502, 503, 504)
ACTIONS = ("retry_with_backoff", "back_off_retry_after", "fail_fast", "escalate")
FOLLOW_LIST = "Change the error table too"
NUMBERS = r"(\d{3}(?:(?:, | and | or status |–| to )\d{3})*)"


@pytest.fixture
def provider():
    """Answers with the status in the path, and counts the requests for each."""

    counts: Counter[int] = Counter()
    server_options = SimpleNamespace(retry_after="")

    class Provider(BaseHTTPRequestHandler):
        def do_POST(self):
            status = int(self.path.rpartition("/")[2])
            counts[status] += 1
            self.send_response(status)
            self.send_header("Content-Length", "0")
            if server_options.retry_after and status == 429:
                self.send_header("Retry-After", server_options.retry_after)
            self.end_headers()

        def log_message(self, *_):
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Provider)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield SimpleNamespace(counts=counts, options=server_options, server_port=server.server_port)
    server.shutdown()
    server.server_close()


@pytest.fixture
def company(ada, ann, zoe):
    return Company(ada, ann, zoe)


def fill_template():
    """Return its REST contract between two systems of the company, with short delays."""
    source = Path(__file__).with_name("filled.txt").read_text()
    source = source.replace("order-service", "alpha").replace("payment-service", "beta")
    imported = importer.read(source, ImportOptions()).document
    contract = imported["contracts"][0]
    contract["base_urls"] = [{"environment": "production", "url": "https://payments.example.com"}]
    contract["policy"]["retry"]["base_delay_ms"] = 1
    contract["policy"]["rate_limit"]["shared_by_instances"] = False
    parties = [party | {"team": f"{party['system']}-team"} for party in imported["parties"]]
    return {"overview": imported["overview"] | {"type": "synchronous"}, "parties": parties, "contracts": [contract]}


def call(document, provider, statuses):
    """Make one call for each status from a process that has just started. Return what the provider received."""
    settings = compile_settings(documents.parse(document), "production")
    [(name, contract)] = settings["contracts"].items()
    contract |= {"endpoint": f"http://127.0.0.1:{provider.server_port}"}
    provider.counts.clear()
    with OfflineRegistry({"payments": settings}) as registry, registry.integration("payments").http(name) as client:
        for status in statuses:
            with suppress(CircuitOpen, LimitReached):
                client.post(str(status))
    return Counter(provider.counts)


def find_retried(document, provider):
    return {status for status in STATUSES if call(document, provider, [status])[status] > 1}


def read_statuses(lead, page):
    statuses: set[int] = set()
    for listed in re.findall(lead + NUMBERS, page):
        for first, last in re.findall(r"(\d{3})(?:–(\d{3}))?", listed):
            statuses.update(range(int(first), int(last or first) + 1))
    return statuses.intersection(STATUSES)


def change(document, chance):
    """Change the list, the table or both, so that the record can still be submitted."""
    changed = deepcopy(document)
    [contract] = changed["contracts"]
    if chance.random() < 0.7:
        contract["policy"]["retry"]["retry_on_statuses"] = sorted(chance.sample(RETRYABLE, chance.randint(1, 4)))
    rows = {row["status"]: row for row in contract["errors"]}
    for status in chance.sample(["408", "429", "500", "502/503", "5xx"], chance.randint(0, 2)):
        rows[status] = {"status": status, "action": chance.choice(ACTIONS)}
    contract["errors"] = list(rows.values())
    errors = [finding for finding in check(documents.parse(changed)) if finding.code == "retry-forbidden"]
    return change(document, chance) if errors or changed == document else changed


@pytest.mark.long("sweeps")
@pytest.mark.parametrize(
    "seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.long("sweeps")) for seed in range(2, 9))]
)
def test_each_page_names_the_statuses_that_are_really_retried(company, provider, seed):
    chance, browser, document = random.Random(seed), sign_in(company.ann), fill_template()
    go_live(company, "payments", document)
    before = find_retried(document, provider)
    for _ in range(4):
        earlier, document = document, change(document, chance)
        after = find_retried(document, provider)
        review = company.submit("payments", document=document)
        page = text(browser.get(f"{PAGE}review/"))
        old, new = (documents.parse(side).contracts[0] for side in (earlier, document))
        if after != before:
            assert read_statuses("is now retried on ", page) == after
            assert read_statuses("Before: ", page) == before
        elif old.policy != new.policy:
            assert read_statuses("is still retried on ", page) == after
        consequences = " ".join(map(str, assess(documents.parse(earlier), documents.parse(document))))
        assert read_statuses("now tried again after ", consequences) == after - before
        assert read_statuses("no longer tried again after ", consequences) == before - after
        effects = " ".join(effect.title for effect in list_changes(old, new, "production"))
        assert read_statuses("No retry after status ", effects) == before - after
        company.sign(review)
        company.promote("payments")
        assert read_statuses(r"Retry 3 times, after [^.]*, on ", text(browser.get(f"{PAGE}design/"))) == after
        assert read_statuses("On statuses ", text(browser.get(f"{PAGE}live/?environment=production"))) == after
        before = after


@pytest.mark.long("document")
def test_a_limit_that_is_not_shared_says_that_each_start_has_it_in_full(company, provider):
    browser, document = sign_in(company.ann), fill_template()
    go_live(company, "payments", document)
    document["contracts"][0]["policy"]["rate_limit"] = {"daily_quota": 6, "shared_by_instances": False}
    assert [call(document, provider, [500] * 9)[500] for _ in range(2)] == [6, 6]
    typed = {"rate_limit.daily_quota": "6", "rate_limit.shared_by_instances": "no", "preview": "1"}
    preview = text(browser.post(f"{PAGE}live/change/?environment=production", typed))
    assert "calls allowed per day, for each process since its start" in preview
    review = company.submit("payments", document=document)
    assert "for each process, since its start" in text(browser.get(f"{PAGE}review/"))
    company.sign(review)
    company.promote("payments")
    page = text(browser.get(f"{PAGE}design/"))
    assert "At most 6 per day for each process, since its start." in page
    page = text(browser.get(f"{PAGE}live/?environment=production"))
    assert "Daily quota 6 Counted by each process, until it restarts" in page
    assert "Beyond a limit, the SDKs raise an error" in read_manual()


def read_manual():
    return " ".join((PROJECT / "docs/design/retries.md").read_text().split())


def remove_429_and_500(company, person, path, **fields):
    go_live(company, "payments", fill_template())
    typed = {"retry.retry_on_statuses": "502, 503", "etag": Revision.objects.get().etag} | fields
    return sign_in(person).post(f"{PAGE}{path}?environment=production", typed)


@pytest.mark.long("document")
def test_an_override_of_the_list_alone_is_refused_if_the_table_undoes_it(company, oncall):
    page = text(remove_429_and_500(company, oncall, "live/override/", reason="Overloaded", minutes="30"))
    assert "This would have no effect" in page and "The error table still retries 429 and 500" in page
    assert not Override.objects.exists()


@pytest.mark.long("document")
def test_an_override_says_what_it_really_retries(company, oncall, provider):
    fields = {"retry.retry_on_statuses": "503", "reason": "Overloaded", "minutes": "30"}
    response = remove_429_and_500(company, oncall, "live/override/", **fields)
    [release] = Release.objects.exclude(override=None)
    retried = find_retried(documents.dump(apply_override(release)), provider)
    page = text(response.client.get(response.url))
    assert read_statuses("payments-api is retried on ", page) == retried == {429, 500, 503}
    assert read_statuses("On statuses ", page) == retried


@pytest.mark.long("document")
def test_a_quick_change_offers_to_change_the_table_too(company):
    response = remove_429_and_500(company, company.ann, "live/change/", preview="1")
    assert "The error table still retries 429 and 500" in text(response)
    assert "no longer tried again" not in text(response)
    typed = {"retry.retry_on_statuses": "502, 503", "preview": "follow_list=1"}
    response = response.client.post(f"{PAGE}live/change/?environment=production", typed)
    assert "no longer tried again after 429, 500" in text(response)
    assert 'name="follow_list" value="1"' in response.text


@pytest.mark.long("document")
@pytest.mark.parametrize("listed", [[502, 503], [404, 429, 500], [429, 503]])
def test_the_editor_changes_the_table_so_that_the_list_is_true(company, provider, listed):
    document, browser = fill_template(), sign_in(company.ann)
    document["contracts"][0]["policy"]["retry"]["retry_on_statuses"] = listed
    draft = company.draft("payments", document=document)
    page = BeautifulSoup(browser.get(f"{PAGE}design/").text, "lxml")
    [form] = page.select(f'form:has(> button[value="{FOLLOW_LIST}"])')
    [place] = form.select("input[name=at]")
    browser.post(str(form["action"]), {"at": place["value"], "text": FOLLOW_LIST})
    draft = Revision.objects.get(pk=draft.pk)
    assert find_retried(draft.document, provider) == set(listed)
    assert FOLLOW_LIST not in browser.get(f"{PAGE}design/").text


@pytest.mark.long("document")
def test_the_plan_of_an_override_says_what_is_retried(company):
    go_live(company, "payments", fill_template())
    patch = {"contracts": {"payments-api": {"retry": {"retry_on_statuses": [502, 503]}}}}
    step = Step(action=Action.BEGIN_OVERRIDE, environment=company.production, patch=patch, minutes=30)
    notes = [note.headline for note in list_notes(load_plan(Integration.objects.get(), step))]
    assert notes == [
        "This override has no effect on the SDKs.",
        "payments-api is retried on 429, 500, 502 and 503.",
        "An override doesn't reach generated files or Spring Cloud Config.",
    ]


@pytest.mark.parametrize("seed", range(5))
def test_the_registry_and_the_sdk_agree_on_the_codes_of_grpc(seed):
    chance = random.Random(seed)
    for _ in range(40):
        statuses = chance.sample([*sorted(for_grpc.STATUSES.keys() - {"OK"}), "5xx", "429"], 5)
        rows = [{"status": status, "action": chance.choice(ACTIONS)} for status in statuses]
        retry = {"retry_on_statuses": chance.sample(RETRYABLE, 2), "retry_on_network_errors": chance.random() < 0.5}
        stated = {"name": "stock", "protocol": "grpc", "errors": rows, "policy": {"retry": retry}}
        record = documents.parse({"contracts": [stated]})
        served = parse_defaults("stock", compile_settings(record, "production")).contracts["stock"]
        retried = set()
        for code in grpc.StatusCode:
            outcome = for_grpc._read_outcome(code, None, is_excused=False)
            if calls._is_retryable(for_grpc._translate_codes(served), outcome):
                retried.add(code.name)
        [contract] = record.contracts
        numbers = retried_failures.find_retried(contract, contract.policy.retry).statuses
        assert set(retried_failures.name_statuses(contract, numbers)) == retried, stated


@pytest.mark.long("document")
def test_a_quick_override_says_that_it_holds_a_forced_breaker_longer(company, oncall):
    go_live(company, "payments", fill_template())
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    first = overrides.begin(
        Integration.objects.get(), company.production, patch=patch, reason="Down", minutes=15, by=oncall
    )
    browser, url = sign_in(oncall), f"{PAGE}live/stop-retries/?environment=production"
    warning = f"can last beyond {first.expires_at:%H:%M} UTC. That keeps the breaker of payments-api forced open."
    assert warning in text(browser.get(url))
    browser.post(url, {"reason": "Fewer calls"})
    second = Override.objects.get(ended_at=None)
    assert second.expires_at > first.expires_at
    assert second.patch["contracts"]["payments-api"]["circuit_breaker"] == {"forced": "open"}


@pytest.mark.long("document")
def test_a_write_that_is_sent_once_names_the_refusals_after_which_it_is_not(company, provider):
    document = fill_template()
    document["contracts"][0] |= {"idempotent": False, "idempotency_header": None}
    company.submit("payments", document=document)
    page = text(sign_in(company.ann).get(f"{PAGE}review/"))
    assert "each write once. Only one that is refused with 401 or 429 is sent again." in page
    assert find_retried(document, provider) == {429}


def test_the_breaker_counts_retries_as_the_manual_says(provider):
    document = fill_template()
    document["contracts"][0]["policy"]["circuit_breaker"]["minimum_calls"] = 8
    assert "The breaker and the rate limits count each retry as a call." in read_manual()
    assert call(document, provider, [500] * 5)[500] == 8


def test_retry_after_and_failing_fast_cover_what_the_manual_says(provider):
    document = fill_template()
    assert "delays only the call that got it, and *Fail fast* only applies while the breaker is open" in read_manual()
    provider.options.retry_after = "60"
    assert call(document, provider, [429, 429, 503]) == {429: 2, 503: 4}
