"""A change of descriptive fields takes the short review, and changes nothing that binds."""

import inspect

import pytest
from django.db import IntegrityError

from registry.access import permissions
from registry.access.signers import list_signers
from registry.authoring import labels
from registry.design.record import DesignRecord, addresses, documents
from registry.design.record.base import Trait, list_fields_with
from registry.models import Environment, Integration, Notice, Organisation, Person, Review, Revision, to_version
from registry.monitoring import scenario_results
from registry.monitoring.gates import release_checks
from registry.releases import releases
from registry.review import approvals, reviews
from registry.set_up import organisation
from registry.signing import requirements
from registry.support.errors import Invalid
from tests.console.browsing import sign_in, text
from tests.involved_systems.console_steps import open_submit_page, read_notice, submit_in_console
from tests.involved_systems.records import build_document
from tests.registry.review.signing_steps import ALL_FIVE, submit

TWO = {"author": 1, "approver": 1}
ROUTE = {"condition": "Any alert", "channel": "pagerduty", "target": "checkout", "escalation": "On call"}
DOCUMENT = build_document(
    topology={"provider_store": "payments-db", "alert_system": "PagerDuty"},
    testing={
        "environments": [{"name": "staging", "trigger": "Every merge"}],
        "scenarios": [{"title": "Provider returns 500", "kind": "error", "expected": "The breaker opens."}],
    },
    monitoring={
        "tracing": {"headers": ["traceparent"], "tool": "Tempo", "dashboard_url": "https://grafana.example.com/d/1"},
        "alert_routes": [ROUTE],
    },
)
SHORT_EDITS = {
    "overview.project": "Checkout 2028",
    "overview.impact_if_down": "Nobody can pay.",
    "parties.0.contact": "orders@example.com",
    "topology.provider_store": "ledger-db",
    "testing.scenarios.0.expected": "The breaker opens, and closes again.",
    "monitoring.tracing.dashboard_url": "https://dashboards.example.com/d/2",
    "monitoring.alert_routes.0.escalation": "On call, then the lead",
}
BINDING_EDITS = {"saga.steps.0.compensation": "Throw the meal away", "testing.environments.0.trigger": "Every night"}
RELEASE_NAMES = {"content_hash", "published_at", "release", "revision"}
"""They say which release the settings are."""
CONTACT = {"parties.0.contact": "orders@example.com"}


@pytest.fixture
def live(draft, ann, ada, sign):
    sign(submit(ann, **DOCUMENT))
    organisation.set_rules(**organisation.FIRST_RULES, by=ada)
    return Integration.objects.get()


def load_in_force() -> Revision:
    revision = Integration.objects.get().in_force
    assert revision is not None
    return revision


def edit(values):
    record = load_in_force().record
    for address, value in values.items():
        record = addresses.replace(record, address, value)
    return documents.dump(record)


def list_descriptive_addresses(part=DesignRecord, address=""):
    """Return the address of each descriptive field, in the first row of a list."""
    descriptive = [addresses.join(address, name) for name in list_fields_with(Trait.DESCRIPTIVE, part)]
    for name, field in part.model_fields.items():
        if inner := documents.get_part_type(field.annotation):
            step = f"{name}.0" if field.default == () else name
            descriptive += list_descriptive_addresses(inner, addresses.join(address, step))
    return descriptive


def report_pass(by):
    integration = Integration.objects.get()
    passed = scenario_results.ReportedResult("Provider returns 500", "passed")
    scenario_results.report(integration, to_version(load_in_force()), [passed], by=by)


def observe(author):
    """Return what is served, what the release checks say, who may do what, and who signs the next binding change."""
    integration = Integration.objects.get()
    base = load_in_force()
    observed: dict[object, object] = {}
    for environment in Environment.objects.all():
        release = releases.get_in_force(integration, environment)
        assert release is not None
        settings = release.settings
        observed["settings", environment.slug] = {name: settings[name] for name in settings.keys() - RELEASE_NAMES}
        plan = release_checks.plan_publishing(integration, base, environment)
        checks = release_checks.check_plan(plan, requires_results=True).checks
        observed["checks", environment.slug] = [(check.name, check.state) for check in checks]
    people = list(Person.objects.all())
    for name, ask in inspect.getmembers(permissions, inspect.isfunction):
        if name.startswith(("may_", "is_")) and list(inspect.signature(ask).parameters)[1:] == ["integration"]:
            observed[name] = [person.username for person in people if ask(person, integration)]
    assert observed["may_edit"]
    record = addresses.replace(base.record, "sla.support_hours", "Never")
    requirement = requirements.decide_requirement(base, base, author, record)
    preview = Review(integration=integration, document=base.document, requirement=requirement, submitted_by=author)
    observed["signers"] = [(signers.role, list(signers.people)) for signers in list_signers(preview, preview.minimums)]
    return observed


@pytest.mark.slow
@pytest.mark.parametrize("has_results", [False, True], ids=["untested", "tested"])
def test_a_short_review_changes_no_setting_check_right_or_signer(live, ann, zoe, sign, has_results):
    full_reviews = []
    for address in list_descriptive_addresses():
        if has_results:
            report_pass(zoe)
        before = observe(ann)
        old_value = addresses.get(load_in_force().record, address)
        # A person's own address as the contact must give that person nothing.
        review = submit(ann, **edit({address: zoe.email if "@" in old_value else f"{old_value}x"}))
        sign(review, *review.minimums)
        assert Integration.objects.get().in_force == review.revision
        if review.minimums == TWO:
            assert observe(ann) == before, address
        else:
            full_reviews.append(address)
    assert full_reviews == (["testing.scenarios.0.expected"] if has_results else [])


@pytest.mark.long("review")
def test_seven_of_nine_everyday_edits_take_the_short_review(live, ann):
    for address, value in (SHORT_EDITS | BINDING_EDITS).items():
        review = submit_in_console(ann, documents.dump(addresses.replace(live.in_force.record, address, value)))
        assert review.minimums == (TWO if address in SHORT_EDITS else ALL_FIVE), address
        reviews.withdraw(review, by=ann, reason="Next edit")


@pytest.mark.long("review")
def test_an_installation_with_only_the_rule_for_wording_keeps_its_signers(live, ann, ada):
    organisation.set_rules(has_wording_rule=True, requires_completeness=False, by=ada)
    assert submit(ann, **edit(CONTACT)).minimums == ALL_FIVE
    assert not Notice.objects.filter(kind="review.new_address").exists()


@pytest.mark.long("review")
def test_an_open_review_keeps_its_signers_until_it_is_restarted(live, ann, ada, cora):
    organisation.set_rules(has_wording_rule=True, requires_completeness=False, by=ada)
    review = submit(ann, **edit(CONTACT))
    organisation.set_rules(**organisation.FIRST_RULES, by=ada)
    assert Review.objects.open().get().minimums == ALL_FIVE
    for _ in range(2):
        review = reviews.restart(review, by=ada, reason="New rules")
    assert review.minimums == TWO
    assert Notice.objects.filter(kind="review.new_address", person=cora).count() == 1


def test_the_descriptive_rule_needs_the_rule_for_wording(ada):
    with pytest.raises(Invalid, match="needs the rule for wording"):
        organisation.set_rules(has_wording_rule=False, has_descriptive_rule=True, requires_completeness=True, by=ada)
    with pytest.raises(IntegrityError, match="organisation_descriptive_rule_includes_wording"):
        Organisation.objects.create(pk=1, has_descriptive_rule=True)


@pytest.mark.parametrize("address", ["parties.0.contact", "monitoring.tracing.dashboard_url"])
def test_the_leads_are_told_of_a_new_address(live, ann, cora, paul, address):
    submit(ann, **edit({address: SHORT_EDITS[address]}))
    change = f"{SHORT_EDITS[address]} (before: {addresses.get(live.in_force.record, address)})"
    assert all(change in read_notice(lead, "review.new_address") for lead in (cora, paul))


def test_the_leads_are_not_told_of_a_new_project(live, ann, cora):
    review = submit(ann, **edit({"overview.project": "Other"}))
    assert not Notice.objects.filter(person=cora, at__gte=review.submitted_at).exists()


@pytest.mark.long("review")
def test_new_words_in_a_contract_still_need_the_tick_beside_a_contact(live, ann, zoe):
    sections = edit(CONTACT | {"contracts.0.fallback": "In euros"})
    review = submit_in_console(ann, sections)
    assert review.minimums == ALL_FIVE
    reviews.withdraw(review, by=ann, reason="Next edit")
    review = submit_in_console(ann, sections, same_meaning="on")
    assert review.minimums == TWO
    assert reviews.ask_everyone(review, by=zoe).minimums == ALL_FIVE


@pytest.mark.long("review")
def test_the_dialog_names_the_change_that_makes_the_review_full(live, ann):
    assert "data-full-reason" not in open_submit_page(ann, edit(CONTACT)).text
    page = open_submit_page(ann, edit(CONTACT | {"testing.environments.0.trigger": "Every night"}))
    assert "staging › Trigger” has changed." in text(page).partition("A full review, because")[2]


def test_the_dialog_names_no_reason_where_two_people_sign_everything(live, ann, ada):
    organisation.change(review_mode="one_approver", by=ada)
    assert "data-full-reason" not in open_submit_page(ann, edit(BINDING_EDITS)).text


@pytest.mark.long("review")
@pytest.mark.parametrize("reason", ["names the changed section", "the tags have changed", "has test results"])
def test_other_reasons_for_a_full_review_hold_for_descriptive_fields(live, ann, ada, zoe, reason):
    if "section" in reason:
        approvals.save_rule(name="Tests", weight=1, minimums=ALL_FIVE, touches=["testing"], by=ada)
    elif "tags" in reason:
        approvals.save_rule(name="Cards", weight=1, minimums=ALL_FIVE, tags=["cards"], by=ada)
        labels.tag([live.pk], ["cards"], by=ann)
    else:
        report_pass(zoe)
    sections = edit({"testing.scenarios.0.expected": "Nothing happens."})
    assert reason in text(open_submit_page(ann, sections)).partition("A full review, because")[2]
    assert submit_in_console(ann, sections).minimums == ALL_FIVE


@pytest.mark.long("review")
def test_the_document_does_not_call_a_new_contact_wording(live, ann, sign):
    for values in (CONTACT, {"overview.purpose": "To pay."}):
        sign(submit(ann, **edit(values)), *TWO)
        page = sign_in(ann).get(f"/integrations/{live.slug}/exports/html/")
        assert "Only wording or descriptive fields have changed since version 1.0," in page.text


@pytest.mark.long("review")
@pytest.mark.parametrize("section", [None, "overview", "topology", "consistency", "monitoring"])
def test_a_note_that_may_hold_terms_needs_the_tick(live, ann, sign, section):
    note = {"title": "From the sheet", "section": section, "text": "Frequency: Real time"}
    sign(submit(ann, notes=[note]))
    changed = {"notes": [note | {"text": "Frequency: Once a week"}]}

    review = submit_in_console(ann, changed)
    assert review.minimums == (TWO if section == "monitoring" else ALL_FIVE)
    reviews.withdraw(review, by=ann, reason="With the tick")
    review = submit_in_console(ann, changed, same_meaning="on")
    assert review.minimums == TWO


@pytest.mark.long("review")
def test_the_dialog_says_that_a_review_is_short(live, ann):
    assert "A short review is enough." in text(open_submit_page(ann, edit(CONTACT)))
