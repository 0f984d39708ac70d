"""A company of 40 teams and 80 systems with five signing roles. The first records are the consumers of `s00`."""

import random
from pathlib import Path

import yaml

from registry.authoring import integrations
from registry.catalog import entries
from registry.set_up import organisation
from tests import sample_data
from tests.change_sets.steps import submit_alone

EXAMPLE = Path(__file__).parents[2] / "docs/examples/company/orders-to-payments.yaml"
CONSUMERS = 12


def list_pairs(count):
    chance = random.Random(1)
    pairs = [(consumer, 0) for consumer in range(1, CONSUMERS + 1)]
    while len(pairs) < count:
        provider, consumer = sorted(chance.sample(range(1, 80), 2))
        if (consumer, provider) not in pairs and (consumer - provider) % 40:
            pairs.append((consumer, provider))
    return pairs


def build_document(number, consumer, provider):
    document = yaml.safe_load(EXAMPLE.read_text())
    del document["name"]
    document["overview"]["purpose"] = f"System {consumer:02} needs data of system {provider:02}."
    document["overview"]["impact_if_down"] = f"System {consumer:02} takes no orders."
    for party, system in zip(document["parties"], (consumer, provider), strict=True):
        party.update(system=f"s{system:02}", team=f"t{system % 40:02}", contact=f"t{system % 40:02}@example.com")
    [contract] = document["contracts"]
    contract.update(name=f"s{provider:02}-api", consumer=f"s{consumer:02}", provider=f"s{provider:02}")
    for row in contract["base_urls"]:
        row["url"] = row["url"].replace("payments", f"s{provider:02}")
    contract["operations"].append(
        {"name": "get-payment", "method": "GET", "path": "/legacy", "responses": [{"status": 200}]}
    )
    contract["policy"]["timeouts"]["total_ms"] = 15_000 if number % 5 == 4 else 9_000
    contract["classification"] = (None, "personal", "internal")[number % 3]
    return document


def create(record_count: int):
    """Return the people by username, which is also their password."""
    groups = {f"lead{number:02}": "architects" for number in range(40)}
    groups |= {"admin": "administrators", "arch": "lead-architects", "appr1": "approvers", "appr2": "approvers"}
    groups |= dict.fromkeys(("plat1", "plat2", "plat3"), "")
    people = {
        name: sample_data.create_person(name, f"{name.title()} User", group=group) for name, group in groups.items()
    }
    _create_catalog(people)
    author = people["arch"]
    drafts = {}
    for number, (consumer, provider) in enumerate(list_pairs(record_count)):
        name, slug = f"System {consumer:02} to {provider:02}", f"s{consumer:02}-s{provider:02}"
        document = build_document(number, consumer, provider)
        drafts[consumer, provider] = integrations.create(name=name, slug=slug, document=document, by=author).current
    for (consumer, provider), draft in drafts.items():
        seats = {"author": "arch", "platform": "plat1", "approver": "appr1"}
        seats |= {"consumer_lead": f"lead{consumer % 40:02}", "provider_lead": f"lead{provider % 40:02}"}
        sample_data.make_signer({role: people[name] for role, name in seats.items()})(submit_alone(draft, author))
    return people


def _create_catalog(people):
    by = people["admin"]
    platform = [people[f"plat{number}"] for number in (1, 2, 3)]
    entries.save_team(slug="platform", name="Platform", is_platform=True, members=platform, by=by)
    for number in range(40):
        slug, leads = f"t{number:02}", [people[f"lead{number:02}"]]
        team = entries.save_team(slug=slug, name=f"Team {number:02}", contact=f"{slug}@example.com", leads=leads, by=by)
        for system in (number, number + 40):
            entries.save_system(slug=f"s{system:02}", name=f"System {system:02}", team=team, by=by)
    environments = ["Staging", "Production"]
    organisation.set_up(name="Company", own_name=by.name, environments=environments, review_mode="five_roles", by=by)
    by.groups.set([sample_data.get_group("administrators")])
