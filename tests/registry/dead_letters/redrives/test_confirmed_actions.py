"""Two people and a script work on one queue. Each action is compared with what its page covered, and each redrive
with what the destination received.
"""

import itertools
import json
import random
from collections import Counter

import pytest
from django.urls import reverse

from registry.dead_letters import actions
from registry.dead_letters.redrives import jobs
from registry.models import Environment, RedriveJob
from tests import letters
from tests.console.browsing import form, sign_in
from tests.console.dead_letters import dialog_steps
from tests.registry.dead_letters.redrives import redriving

GROUPS = ("billing", "mailer", "audit")
CHANGES = {"archive": ("open", "archived"), "reopen": ("archived", "open"), "discard": ("open", "discarded")}


@pytest.fixture
def design_document(stream):
    document = redriving.build_document(stream.name)
    document["topics"][0]["consumer_groups"] = list(GROUPS)
    return document


class Shift:
    def __init__(self, source, stream, people, seed):
        self.source, self.stream, self.people = source, stream, people
        self.random = random.Random(seed)
        self.event_numbers = itertools.count()
        self.confirmations = []
        self.done = Counter[str]()

    def read_rows(self):
        return {letter.pk: letter for letter in self.source.letters.all()}

    def fail(self):
        event_id = f"event-{next(self.event_numbers)}"
        key = self.random.choice([None, b"order-1", b"order-2"])
        for group in self.random.sample(GROUPS, self.random.randint(1, 3)):
            headers = (("x-registry-group", group), ("x-registry-topic", self.stream.name), ("ce_id", event_id))
            body = json.dumps({"event": event_id}).encode()
            letters.create_letter(
                self.source, body=body, headers=headers, key=key, wire_id=event_id, consumer=group, origin_conflict=""
            )

    def change_one(self):
        person = self.random.choice(self.people)
        rows = [letter for letter in self.read_rows().values() if letter.state in ("open", "archived")]
        if not rows:
            return
        letter = self.random.choice(rows)
        if letter.state == "archived":
            actions.reopen(self.source, [letter.pk], reason="Needed after all", by=person)
        elif self.random.random() < 0.5:
            actions.archive(self.source, [letter.pk], reason="Later", by=person)
        else:
            actions.assign(self.source, [letter.pk], to=person, by=person)

    def select(self, person, state):
        """Return a filter, and the versions of the messages that it matches now."""
        is_own = self.random.random() < 0.3
        covered = {}
        for key, letter in self.read_rows().items():
            if letter.state == state and (letter.assignee_id == person.pk or not is_own):
                covered[key] = letter.version
        return ({"assignee": person.username} if is_own else {}), covered

    def open_bulk_page(self):
        person, action = self.random.choice(self.people), self.random.choice(list(CHANGES))
        before, after = CHANGES[action]
        query, covered = self.select(person, before)
        url = reverse("letters-all", args=[self.source.pk], query={"act": action, "state": before, **query})
        client = sign_in(person)
        page = client.get(url)
        if covered:
            fields = form(page) | {"why": "As agreed"}
            self.confirmations.append((after, covered, lambda: client.post(url, fields)))

    def open_dialog(self):
        person = self.random.choice(self.people)
        query, covered = self.select(person, "open")
        dialog = dialog_steps.open_dialog(person, self.source, **query)
        if covered:
            self.confirmations.append(("sent", covered, lambda: dialog_steps.send(person, dialog, reason="Fixed")))

    def draft_by_script(self):
        person = self.people[0]
        query, covered = self.select(person, "open")
        if covered:
            key = f"script-{self.random.random()}"
            job = jobs.create_draft(self.source, query, reason="Fixed", idempotency_key=key, by=person)
            self.confirmations.append(("sent", covered, lambda: jobs.start(job, by=person)))

    def confirm(self):
        if not self.confirmations:
            return
        after, covered, press = self.confirmations.pop(self.random.randrange(len(self.confirmations)))
        rows, received_count = self.read_rows(), len(self.stream.messages())
        press()
        for job in RedriveJob.objects.needing_worker():
            redriving.drive(job)
        changed = {key: letter for key, letter in self.read_rows().items() if letter.version != rows[key].version}
        assert {key: rows[key].version for key in changed}.items() <= covered.items()
        received = [message["ce_id"] for message in self.stream.messages()[received_count:]]
        if after == "sent":
            assert sorted(received) == sorted({letter.wire_id for letter in changed.values()})
        else:
            assert ({letter.state for letter in changed.values()} <= {after}, received) == (True, [])
        is_untouched = all(
            rows[key].version == version and not rows[key].assignee_id for key, version in covered.items()
        )
        if is_untouched and (after != "sent" or changed):
            assert changed.keys() == covered.keys()
        self.done[after] += len(changed)


def run_shift(shift):
    steps = [shift.fail, shift.change_one, shift.open_bulk_page, shift.open_dialog, shift.draft_by_script]
    for step in shift.random.choices([*steps, shift.confirm], weights=[5, 8, 2, 1, 1, 3], k=90):
        step()
    assert shift.done.total() > 0


@pytest.mark.long("sweeps")
@pytest.mark.parametrize(
    "seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.long("sweeps")) for seed in range(2, 12))]
)
def test_an_action_only_takes_what_was_confirmed_and_sends_each_event_once(source, stream, ops_on_call, oncall, seed):
    Environment.objects.update(second_person="never")
    run_shift(Shift(source, stream, [ops_on_call, oncall], seed))
