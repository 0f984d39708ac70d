"""Changing a policy in one form, and the overrides for an outage."""

import json
import re
from typing import Any

import pytest
from django.test import Client

from registry.authoring import revisions
from registry.models import Environment, Event, Integration, Override, Person, Release, Review, Revision, SignOff
from registry.releases import overrides, releases
from registry.set_up import organisation
from tests import sample_data
from tests.console.browsing import form, sign_in, text
from tests.queries import QueryLimit
from tests.registry.releases.live_steps import approve_next

pytestmark = pytest.mark.quick

LIVE = "/integrations/orders-to-payments/live/"
CHANGE = f"{LIVE}change/?environment=production"
SIGNED = {"change_note": "The bank is faster now", "password": "ann"}
FASTER = {"timeouts.connect_ms": "321"}


def fill(client: Client, values: dict[str, str], address: str = CHANGE) -> dict[str, Any]:
    return form(client.get(address)) | SIGNED | values


def load_served(environment: str = "production") -> dict[str, Any]:
    release = Release.objects.filter(environment__slug=environment).latest("number")
    return dict(json.loads(bytes(release.body))["contracts"]["payments-api"])


def load_newest_policy() -> Any:
    return Revision.objects.latest("number").record.contracts[0].policy


@pytest.fixture
def with_own_policies(approved: Integration, ann: Person, sign: Any) -> None:
    """Listed delays, and an environment and an operation with values of their own."""

    def change(policy: dict[str, Any]) -> None:
        policy["retry"] |= {"strategy": "explicit", "delays_ms": [100, 200]}
        policy["environments"] = [
            {"environment": "staging", "timeouts": {"connect_ms": 444}, "retry": {"max_retries": 1}}
        ]
        policy["operations"] = [
            {"operation": "export", "path": "/export", "retry": {"max_retries": 2, "delays_ms": [50, 60, 70]}}
        ]

    approve_next(approved, ann, sign, change)


@pytest.mark.long("review")
def test_one_form_drafts_submits_and_signs_once(approved: Integration, ann: Person) -> None:
    client = sign_in(ann)
    posted = fill(client, FASTER)
    assert "1.1 is signed and in review" in text(client.post(CHANGE, posted, follow=True))
    assert "1.1 has this change already" in text(client.post(CHANGE, posted, follow=True))
    review = Review.objects.get(state="open")
    assert (review.changed_fields, review.record.contracts[0].policy.timeouts.connect_ms) == (1, 321)
    assert review.justifications == Review.objects.get(state="approved").justifications
    assert list(SignOff.objects.filter(review=review).values_list("role", "person")) == [("author", ann.pk)]
    kinds = Event.objects.filter(chain=approved.slug).order_by("sequence").values_list("kind", flat=True)
    assert list(kinds)[-4:] == ["revision.started", "revision.saved", "revision.submitted", "review.signed"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("values", "message"),
    [
        ({"password": "wrong"}, "Wrong password."),
        ({"change_note": " "}, "Is missing."),
        ({"retry.max_retries": "11"}, "Is more than 10."),
        ({"timeouts.total_ms": "1"}, "Nothing was changed."),
        ({"meaning": "Something else"}, "you would sign has changed"),
        ({"forecast": "outdated"}, "The plan has changed"),
    ],
)
def test_a_refusal_leaves_no_draft_and_keeps_the_text(
    approved: Integration, ann: Person, values: dict[str, str], message: str
) -> None:
    client = sign_in(ann)
    response = client.post(CHANGE, fill(client, FASTER | values))
    assert 400 <= response.status_code < 500
    assert message in text(response)
    assert form(response)["timeouts.connect_ms"] == "321"
    assert Revision.objects.count() == 1
    assert Event.objects.filter(kind="review.password_refused").exists() == ("password" in values)


def test_the_same_value_in_another_unit_is_no_change(approved: Integration, ann: Person) -> None:
    client = sign_in(ann)
    same = {"timeouts.connect_ms": f"{load_newest_policy().timeouts.connect_ms} ms"}
    assert "No value is different." in text(client.post(CHANGE, fill(client, same)))


@pytest.mark.long("review")
def test_a_stale_form_is_noticed_and_undoes_nothing(approved: Integration, ann: Person, sign: Any) -> None:
    client = sign_in(ann)
    posted = fill(client, FASTER)
    approve_next(approved, ann, sign, lambda policy: policy["retry"].update(max_retries=1))
    response = client.post(CHANGE, posted)
    assert (response.status_code, "has changed since you opened" in text(response)) == (409, True)
    client.post(CHANGE, form(response) | SIGNED)
    assert (load_newest_policy().retry.max_retries, load_newest_policy().timeouts.connect_ms) == (1, 321)


@pytest.mark.slow
def test_a_new_warning_is_shown_before_the_note_justifies_it(approved: Integration, ann: Person) -> None:
    client = sign_in(ann)
    response = client.post(CHANGE, fill(client, {"retry.jitter": "none"}))
    assert (response.status_code, "All callers wait equally long" in text(response)) == (409, True)
    assert client.post(CHANGE, form(response) | SIGNED).status_code == 302
    assert SIGNED["change_note"] in Review.objects.get(state="open").justifications.values()


@pytest.mark.long("review")
def test_an_older_warning_keeps_its_justification(approved: Integration, ann: Person, sign: Any) -> None:
    approve_next(approved, ann, sign, lambda policy: policy["retry"].update(jitter="none"))
    client = sign_in(ann)
    assert client.post(CHANGE, fill(client, FASTER)).status_code == 302
    assert "It is a test." in Review.objects.get(state="open").justifications.values()


@pytest.mark.long("review")
def test_alone_fewer_retries_are_live_at_once(with_own_policies: None, ann: Person, ada: Person) -> None:
    ann.groups.add(sample_data.get_group("approvers"))
    organisation.change(name="", review_mode="alone", by=ada)
    client = sign_in(ann)
    assert client.post(CHANGE, fill(client, {"retry.max_retries": "1"})).status_code == 302
    assert load_served()["retry"]["delays_ms"] == [100]
    assert load_served()["operations"][0]["retry"]["delays_ms"] == [50, 60]


@pytest.mark.long("review")
def test_more_retries_than_delays_are_explained(with_own_policies: None, ann: Person) -> None:
    client = sign_in(ann)
    previewed = form(client.post(CHANGE, fill(client, {"retry.max_retries": "3", "preview": "1"})))
    assert "2 delays for 3 retries. Enter a delay for each retry" in text(client.post(CHANGE, previewed | SIGNED))


@pytest.mark.long("review")
@pytest.mark.parametrize(
    ("environment", "scope", "timeouts_ms"),
    [("staging", "Changes only in Staging", (500, 321)), ("production", "change for Staging", (321, 444))],
)
def test_an_environment_keeps_or_changes_its_own_value(
    with_own_policies: None, ann: Person, environment: str, scope: str, timeouts_ms: tuple[int, int]
) -> None:
    client, address = sign_in(ann), f"{LIVE}change/?environment={environment}"
    assert scope in text(client.get(address))
    client.post(address, fill(client, FASTER, address))
    policy = load_newest_policy()
    assert (policy.timeouts.connect_ms, policy.environments[0].timeouts.connect_ms) == timeouts_ms


@pytest.mark.long("review")
def test_one_operation_is_changed(with_own_policies: None, ann: Person) -> None:
    client, address = sign_in(ann), f"{CHANGE}&operation=export"
    client.post(address, fill(client, FASTER, address))
    policy = load_newest_policy()
    assert (policy.timeouts.connect_ms, policy.operations[0].timeouts.connect_ms) == (500, 321)


@pytest.mark.long("review")
def test_an_open_draft_is_added_to_and_not_submitted(approved: Integration, ann: Person) -> None:
    client = sign_in(ann)
    posted = fill(client, FASTER)
    revisions.start_draft(approved, by=ann)
    response = client.post(CHANGE, posted)
    assert (response.status_code, "Add to the draft" in text(response)) == (409, True)
    client.post(CHANGE, form(response) | {"add": "1"})
    assert (Revision.objects.latest("number").state, load_newest_policy().timeouts.connect_ms) == ("draft", 321)


@pytest.mark.long("review")
def test_a_review_leaves_no_form_but_names_the_ways(approved: Integration, ann: Person) -> None:
    client = sign_in(ann)
    stale = fill(client, {"retry.max_retries": "1"})
    client.post(CHANGE, fill(client, FASTER))
    page = client.get(CHANGE)
    assert "1 of 5 signatures" in text(page) and 'name="retry.max_retries"' not in page.text
    response = client.post(CHANGE, stale)
    assert (response.status_code, "You typed “1”" in text(response)) == (409, True)


@pytest.mark.slow
def test_nothing_is_added_to_a_draft_that_renamed_the_contract(approved: Integration, ann: Person) -> None:
    client, draft = sign_in(ann), revisions.start_draft(approved, by=ann)
    contracts = [draft.document["contracts"][0] | {"name": "charges-api"}]
    revisions.save(draft, draft.document | {"contracts": contracts}, by=ann, if_match=draft.etag)
    page = text(client.post(CHANGE, fill(client, FASTER | {"add": "1"})))
    assert "renamed or removed" in page and "Add to the draft" not in page


@pytest.mark.slow
def test_beside_a_draft_the_typed_value_goes_to_an_override(approved: Integration, ann: Person) -> None:
    ann.groups.add(sample_data.get_group("on-call"))
    client, override = sign_in(ann), f"{LIVE}override/?environment=production"
    revisions.start_draft(approved, by=ann)
    assert "Override for now" in text(client.get(CHANGE))
    page = client.post(override, fill(client, {"retry.max_retries": "1", "preview": "1"}))
    client.post(override, form(page) | {"reason": "It can't wait"})
    assert Override.objects.get().patch == {"contracts": {"payments-api": {"retry": {"max_retries": 1}}}}


def test_query_count_and_access(approved: Integration, ann: Person, oncall: Person) -> None:
    client = sign_in(ann)
    with QueryLimit(30):
        client.get(CHANGE)
    assert sign_in(oncall).get(CHANGE).status_code == 403
    assert client.post(f"{LIVE}stop-retries/", {"reason": "Down"}).status_code == 403


@pytest.mark.long("review")
def test_emergencies_add_to_the_running_override(with_own_policies: None, oncall: Person) -> None:
    integration, production = Integration.objects.get(), Environment.objects.get(slug="production")
    parts = {"timeouts": {"connect_ms": 321}, "operations": {"export": {"retry": {"max_retries": 1}}}}
    patch = {"contracts": {"payments-api": parts}}
    first = overrides.begin(integration, production, patch=patch, reason="Slow", minutes=240, by=oncall)
    client, release_count = sign_in(oncall), Release.objects.count()
    for action in ("stop-retries", "stop-retries", "open-breaker"):
        assert client.post(f"{LIVE}{action}/", {"reason": "Down"}).status_code == 302
    served = load_served()
    assert (served["timeouts"]["connect_ms"], served["circuit_breaker"]["forced"]) == (321, "open")
    for retry in (served["retry"], served["operations"][0]["retry"]):
        assert (retry["max_retries"], retry["delays_ms"]) == (0, [])
    assert Release.objects.count() == release_count + 2
    assert Override.objects.running().get().expires_at == first.expires_at
    assert load_served("staging")["retry"]["delays_ms"] == [100]


@pytest.mark.slow
def test_a_refused_override_does_not_look_like_success(approved: Integration, oncall: Person) -> None:
    client, address = sign_in(oncall), f"{LIVE}override/?environment=production"
    page = text(client.post(address, form(client.get(address)) | {"retry.max_retries": "0"}))
    assert "Nothing was overridden." in page
    assert "Overridden" not in page
    assert client.post(f"{LIVE}stop-retries/", {"reason": " "}).status_code == 400
    assert not Override.objects.exists()


@pytest.mark.long("review")
def test_a_change_is_not_promised_to_an_environment_that_stays_rolled_back(approved, ann, zoe, sign):
    first = Release.objects.get(environment__slug="production")
    approve_next(approved, ann, sign, lambda policy: policy["retry"].update(max_retries=1))
    releases.roll_back(first, by=zoe, reason="Too few retries")
    client = sign_in(ann)
    page = text(client.post(CHANGE, form(client.get(CHANGE), "policy") | FASTER | {"preview": "1"}))
    assert "Production won't get this change." in page
    assert "Production gets" not in page


@pytest.mark.long("review")
def test_one_click_drafts_the_version_that_keeps_a_roll_back(
    approved: Integration, ann: Person, zoe: Person, sign: Any
) -> None:
    first = Revision.objects.get()
    approve_next(approved, ann, sign, lambda policy: policy["retry"].update(max_retries=1))
    client = sign_in(ann)
    assert "Make the rollback permanent" not in text(client.get(LIVE))
    releases.publish(first, Environment.objects.get(slug="production"), by=zoe)
    markup = client.get(LIVE).content.decode()
    [(action, fields)] = re.findall(r'action="([^"]*/restore/[^"]*)"(.*?)</form>', markup, re.DOTALL)
    client.post(action, {"section": re.findall(r'name="section" value="(\w+)"', fields)})
    draft = Revision.objects.get(state="draft")
    assert draft.record.contracts == first.record.contracts
    assert "Make the rollback permanent" not in text(client.get(LIVE))


@pytest.mark.long("review")
def test_an_open_review_is_named_as_the_obstacle_to_keeping_a_roll_back(approved, ann, zoe, sign):
    first = Revision.objects.get()
    approve_next(approved, ann, sign, lambda policy: policy["retry"].update(max_retries=1))
    client = sign_in(ann)
    typed = {"timeouts.total_ms": "15000", "preview": "1"}
    preview = client.post(CHANGE, form(client.get(CHANGE)) | typed)
    client.post(CHANGE, form(preview) | {"change_note": "The bank is slow", "password": "ann"})
    releases.publish(first, Environment.objects.get(slug="production"), by=zoe)
    assert "To keep the older values for good, withdraw the open review" in text(client.get(LIVE))


@pytest.mark.slow
def test_an_attempt_timeout_that_equals_the_read_timeout_follows_it(approved, ann):
    client = sign_in(ann)
    assert "Signatures: Author, Consumer team lead" in text(client.get(CHANGE))
    client.post(CHANGE, fill(client, {"timeouts.read_ms": "1900"}))
    assert (load_newest_policy().timeouts.read_ms, load_newest_policy().retry.attempt_timeout_ms) == (1_900, 1_900)


@pytest.mark.long("review")
def test_the_diagram_shows_what_a_rolled_back_environment_serves(approved, ann, zoe, sign):
    approve_next(approved, ann, sign, lambda policy: policy["retry"].update(max_retries=1))
    sign_in(zoe).post(
        f"{LIVE}roll-back/?environment=production&to=1",
        form(sign_in(zoe).get(f"{LIVE}roll-back/?environment=production&to=1")) | {"reason": "Too few"},
    )
    overview = "/integrations/orders-to-payments/?environment="
    assert ">2 retries<" in sign_in(ann).get(f"{overview}production").text
    assert ">1 retry<" in sign_in(ann).get(f"{overview}staging").text


@pytest.mark.long("review")
@pytest.mark.parametrize("is_published", [False, True])
def test_a_roll_back_is_shown_after_an_override_until_it_is_undone(approved, ann, zoe, oncall, sign, is_published):
    first = approved.releases.get(environment__slug="production")
    approve_next(approved, ann, sign, lambda policy: policy["retry"].update(max_retries=1))
    if is_published:
        releases.publish(first.revision, first.environment, by=zoe)
    else:
        releases.roll_back(first, by=zoe, reason="Too few retries")
    client = sign_in(oncall)
    client.post(f"{LIVE}stop-retries/", {"reason": "The bank is down"})
    overrides.end(Override.objects.get(), by=oncall)
    assert "1.0 is live there, although 1.1 is approved. An approver can publish 1.1 here" in text(client.get(LIVE))
    assert "although" not in text(client.get(f"{LIVE}?environment=staging"))
    overview = text(client.get(LIVE.removesuffix("live/")))
    assert "Production is rolled back to 1.0" in overview and "Production · 1.0" in overview
    releases.publish(Revision.objects.get(major=1, minor=1), first.environment, by=zoe)
    assert "is rolled back" not in text(client.get(LIVE))
