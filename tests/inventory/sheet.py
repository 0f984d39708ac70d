"""A seeded sheet of interfaces, and the plain graph of its rows."""

import json
import random
from dataclasses import dataclass

from registry.authoring import revisions
from registry.document.sheet_editor import load_editor
from registry.importing import sheet_imports
from registry.models import Integration
from registry.review import submitting
from tests import sample_data

SYSTEMS = [f"app-{letter}" for letter in "abcdefghijkl"]
TEAMS = ("checkout", "payments", "platform")
TEAM_OF = {system: TEAMS[number % len(TEAMS)] for number, system in enumerate(SYSTEMS)}
HEADER = "ID,Consumer,Provider,Consumer team,Provider team,Protocol,Topic,Status"
NAMED_HEADER = "ID,Name,Consumer,Provider,Consumer team,Provider team,Protocol,Criticality"


@dataclass
class Row:
    slug: str
    consumer: str
    provider: str
    protocol: str
    stage: str

    @property
    def runs(self):
        return self.stage not in ("planned", "retired")

    def format(self):
        topic = f"{self.slug}.done" if self.protocol == "Kafka" else ""
        teams = TEAM_OF[self.consumer], TEAM_OF[self.provider]
        status = "Live" if self.runs else "Idea"
        return ",".join((self.slug.upper(), self.consumer, self.provider, *teams, self.protocol, topic, status))


def build_rows(seed, count=30):
    chance = random.Random(seed)
    rows = []
    for number in range(count):
        # Few circles, or every system would depend on every other.
        consumer, provider = sorted(chance.sample(SYSTEMS, 2), reverse=chance.random() < 0.1)
        protocol = chance.choice(("REST", "REST", "SOAP", "Kafka", "Events", ""))
        rows.append(Row(f"if-{number:03}", consumer, provider, protocol, chance.choice(("unsigned", "planned"))))
    return rows


def format_sheet(rows):
    return "\n".join([HEADER, *(row.format() for row in rows)]).encode()


def import_sheet(content, by, answers=None, *, corrects=False):
    plan = sheet_imports.plan_import(content, "list.csv", answers or {}, editor=load_editor(), corrects=corrects, by=by)
    sheet_imports.apply_import(plan, by=by)
    return plan


def find_dependents(rows, system):
    """Return those that need the system directly, and all that need it."""
    running = [row for row in rows if row.runs]
    reached, size = {system}, 0
    while size != len(reached):
        size = len(reached)
        reached |= {row.consumer for row in running if row.provider in reached}
    return {row.consumer for row in running if row.provider == system}, reached - {system}


def import_rows(by, seed=0):
    """Return the systems of IF-1 to IF-17. Only IF-5 and IF-6 have the same."""
    all_pairs = [(consumer, provider) for consumer in SYSTEMS for provider in SYSTEMS if consumer < provider]
    pairs = dict(enumerate(random.Random(seed).sample(all_pairs, 17), 1))
    pairs[6] = pairs[5]
    lines = [NAMED_HEADER]
    for number, pair in pairs.items():
        cells = (
            f"IF-{number}",
            f"Flow {chr(96 + number) * 3}",
            *pair,
            TEAM_OF[pair[0]],
            TEAM_OF[pair[1]],
            "REST",
            "Low",
        )
        lines.append(",".join(cells))
    import_sheet("\n".join(lines).encode(), by)
    return pairs


def load_documents():
    return dict(Integration.objects.values_list("slug", "current__document"))


def submit(row, by):
    document = json.dumps(sample_data.build_document())
    document = json.loads(document.replace("order-service", row.consumer).replace("payment-service", row.provider))
    for party in document["parties"]:
        party["team"] = TEAM_OF[party["system"]]
    draft = Integration.objects.get(slug=row.slug).revisions.get()
    draft = revisions.save(draft, document, by=by, if_match=draft.etag)
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="First", justification="Agreed")
