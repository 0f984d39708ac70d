"""The same change, made record by record and as a set, gives the same records, signers, refusals and releases.

The single path changes plain documents, and shares no code with the copying of changes.
"""

import json
import random
from contextlib import suppress

import pytest
from django.db import transaction
from model_bakery import baker

from registry.access import permissions
from registry.background import acting
from registry.models import ApprovalRule, Environment, HouseRule, Integration, Release, Review, SignOff
from registry.releases import overrides, releases
from registry.review import reviews
from registry.support.errors import DomainError
from tests import sample_data
from tests.change_sets import steps
from tests.change_sets.sample_changes import (
    FEW_RETRIES,
    add_region,
    get_contract,
    move_url,
    require_header,
    reword,
    shorten_total,
)


def remove_local_url(document):
    contract = get_contract(document)
    contract["base_urls"] = [row for row in contract["base_urls"] if row["environment"] != "local"]


def remove_operation(document):
    contract = get_contract(document)
    contract["operations"] = [operation for operation in contract["operations"] if operation["method"] != "GET"]


def classify(document):
    get_contract(document)["classification"] = "personal"


CHANGES = (move_url, shorten_total, remove_operation, require_header, reword, classify, add_region, remove_local_url)


def build_varied_document(chance, number):
    document = sample_data.build_document()
    contract = get_contract(document)
    contract["name"] = chance.choice(["payments-api", f"own-{number}"])
    contract["operations"][0]["name"] = chance.choice(["create-payment", "pay"])
    if number == 0 or chance.random() < 0.7:
        path = chance.choice(["/payments/{id}", "/payments/{key}"])
        contract["operations"].append({"name": "read", "method": "GET", "path": path, "responses": [{"status": 200}]})
    if number and chance.random() < 0.4:
        contract["policy"]["retry"]["max_retries"] = 3
    if number and chance.random() < 0.3:
        contract["classification"] = "personal"
    if chance.random() < 0.3:
        document["overview"]["project"] = "Other"
    chance.shuffle(contract["base_urls"])
    chance.shuffle(contract["operations"])
    return document


def disturb(integration, chance, ann, author, oncall):
    kind = chance.choice(["none", "none", "none", "draft", "review", "foreign", "override"])
    if kind != "foreign":
        Integration.objects.filter(pk=integration.pk).update(owner=author)
    if kind in ("draft", "review"):
        draft = steps.edit(integration.slug, lambda document: document["overview"].update(project="Mine"), ann)
        if kind == "review":
            steps.submit_alone(draft, ann)
    if kind == "override":
        patch = {"contracts": {integration.in_force.record.contracts[0].name: {"circuit_breaker": {"forced": "open"}}}}
        staging = Environment.objects.get(slug="staging")
        overrides.begin(integration, staging, patch=patch, minutes=60, reason="Down", by=oncall)


def take_snapshot():
    served = []
    for release in Release.objects.order_by("integration__slug", "environment", "number"):
        body = json.loads(bytes(release.body))
        served.append((release.kind, body | {"release": 0, "published_at": ""}))
    rounds = Review.objects.order_by("integration__slug", "pk")
    signatures = SignOff.objects.order_by("review__integration__slug", "review", "role")
    records = Integration.objects.order_by("slug")
    return {
        "records": list(records.values_list("slug", "current__state", "current__document", "in_force__major")),
        "reviews": list(rounds.values_list("version", "state", "requirement", "is_breaking", "justifications")),
        "signatures": list(signatures.values_list("role", "username", "content_hash", "meaning")),
        # The two pages show different findings.
        "saw": [signature.saw | {"findings": [], "change_set": 0} for signature in signatures],
        "releases": served,
    }


def go_one_by_one(change, author, signers, approver):
    own_reviews = []
    for integration in Integration.objects.order_by("slug"):
        with suppress(DomainError), transaction.atomic():
            draft = integration.current if integration.slug == "r0" else steps.edit(integration.slug, change, author)
            assert draft and integration.in_force
            if draft.content_hash == integration.in_force.content_hash:
                raise DomainError("Nothing to do")
            own_reviews.append(steps.submit_alone(draft, author))
    for person in (author, *signers):
        for review in own_reviews:
            review.refresh_from_db()
            for offer in permissions.list_role_offers(person, review):
                if offer.allowed:
                    reviews.sign(
                        review, role=offer.role, by=person, password=person.username, seen_hash=review.content_hash
                    )
    yield take_snapshot()
    production = Environment.objects.get(slug="production")
    for review in own_reviews:
        with suppress(DomainError):
            releases.promote(review.integration, production, by=approver)
    yield take_snapshot()
    for review in own_reviews:
        with suppress(DomainError):
            first = review.integration.releases.filter(environment=production).earliest("number")
            releases.roll_back(first, by=approver, reason="Why")
    yield take_snapshot()


def go_as_a_set(author, signers, approver):
    steps.start(author, draft="r0")
    steps.send_preview(author, ticks_all="1")
    steps.work()
    steps.sign_all(*signers)
    yield take_snapshot()
    for action in ("promote/?environment=production", "roll-back/?environment=production"):
        chosen = steps.list_boxes(steps.open_page(approver, action), only_ticked=False)
        steps.post(approver, action, {"chosen": chosen, "reason": "Why"})
        steps.work()
        yield take_snapshot()


SEEDS = [pytest.param(seed, marks=pytest.mark.slow if seed == 1 else pytest.mark.long("sweeps")) for seed in range(16)]


@pytest.mark.long("review")
@pytest.mark.parametrize("seed", SEEDS)
def test_a_set_equals_the_single_path(seed, catalog, ann, cora, paul, ivy, zoe, oncall, sign, monkeypatch):
    chance = random.Random(seed)
    monkeypatch.setattr(acting, "MAX_IN_REQUEST", chance.choice([0, 25]))
    changes = dict.fromkeys([CHANGES[seed % len(CHANGES)], *chance.sample(CHANGES, chance.randrange(3))])
    author = sample_data.create_person("art", "Art Author", group="architects")
    for number in range(6):
        integration = steps.add_approved(f"r{number}", ann, sign, build_varied_document(chance, number))
        if number:
            disturb(integration, chance, ann, author, oncall)
    Integration.objects.filter(slug="r0").update(owner=author)
    if add_region in changes:
        Environment.objects.create(slug="asia", name="Asia", position=9)
    staging = catalog.environments["staging"]
    Environment.objects.filter(slug="production").update(promoted_from=staging, release_policy="promote")
    baker.make(ApprovalRule, classifications=["personal"], minimums={"author": 1, "platform": 1, "approver": 1})
    if chance.random() < 0.6:
        HouseRule.objects.create(
            slug="few-retries", definition=FEW_RETRIES | {"severity": chance.choice(["error", "warning"])}
        )

    def change(document):
        for part in changes:
            part(document)

    steps.edit("r0", change, author)
    signers = chance.sample([cora, paul, ivy, zoe], 4)
    before = take_snapshot()
    with transaction.atomic():
        expected = list(go_one_by_one(change, author, signers, zoe))
        transaction.set_rollback(True)
    assert len(before["releases"]) < len(expected[0]["releases"]) < len(expected[1]["releases"])
    for actual, single in zip(go_as_a_set(author, signers, zoe), expected, strict=True):
        for subject in single:
            assert actual[subject] == single[subject], subject
