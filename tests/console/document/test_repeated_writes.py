"""After edits in any order, the signer's sentence equals what a provider receives from a real SDK."""

import re
from functools import partial
from random import Random

import pytest
from integration_registry import OfflineRegistry
from sdk_contract.provider import Provider, Reply

from registry.authoring import revisions
from registry.delivery import repeated_writes
from registry.delivery.document import compile_settings
from registry.design.record import documents
from registry.models import Comment
from registry.review import proposals
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import SLUG, Window, load_revision, run_command

CONTRACT = "contracts[payments-api]"
WRITES = ("POST /refunds", "PATCH /cards", "PUT /limits")
NO, NATURE, HEADER = "No", "Yes, by its nature", "Yes, with the header X-Once"


@pytest.fixture
def design_document():
    document = sample_data.build_document()
    [contract] = document["contracts"]
    del contract["idempotency_header"]
    contract["operations"] = [{"name": "list-payments", "method": "GET", "path": "/payments"}]
    contract["policy"] = {"retry": contract["policy"]["retry"] | {"base_delay_ms": 1}}
    return document


@pytest.fixture(scope="module")
def provider():
    with Provider() as provider:
        provider.default_reply = Reply(500)
        yield provider


class Author:
    """Edits the draft, and remembers what it meant. The draft begins with a plain yes, as the API gives it."""

    def __init__(self, person, reviewer):
        self.person, self.client, self.reviewer = person, sign_in(person), sign_in(reviewer)
        self.answer, self.retries, self.listed, self.allowed = "Yes", 2, [], set()

    def choose(self, answer, is_suggested=False):
        if answer == self.answer:
            return
        if is_suggested:
            self.reviewer.post(f"/integrations/{SLUG}/threads/", {"path": f"{CONTRACT}.idempotent", "value": answer})
            proposals.accept(Comment.objects.latest("pk"), by=self.person)
        else:
            Window(self.client).type("contracts.0.idempotent", answer)
        self.answer = answer
        if answer == NO:
            self.allowed.clear()

    def add(self, write):
        if write not in self.listed:
            run_command(self.client, "add", f"{CONTRACT}.operations", write)
            self.listed.append(write)

    def allow(self, write):
        self.add(write)
        if write not in self.allowed:
            run_command(self.client, "add", f"{CONTRACT}.policy.operations", write)
            Window(self.client).type(f"contracts.0.policy.operations.{len(self.allowed)}.idempotent", "yes")
            self.allowed.add(write)

    def set_retries(self, retries):
        Window(self.client).type("contracts.0.policy.retry.max_retries", str(retries))
        self.retries = retries

    def count_intended(self, write):
        is_natural = (self.answer == NATURE and write in self.listed) or (self.answer != NO and write.startswith("PUT"))
        return 1 + self.retries if is_natural or self.answer == HEADER or write in self.allowed else 1


def count_received(provider):
    contract = compile_settings(load_revision().record, "local")["contracts"]["payments-api"]
    settings = {"contracts": {"payments-api": contract | {"endpoint": provider.url}}}
    provider.seen.clear()
    with OfflineRegistry({SLUG: settings}).integration(SLUG).http("payments-api") as client:
        for write in WRITES:
            client.request(*write.split())
    return {write: sum(f"{seen.method} {seen.path}" == write for seen in provider.seen) for write in WRITES}


def count_stated(page, write, is_listed):
    for calls, count in re.findall(r"The SDKs send ([^.]+) up to (\d+) times", page):
        unlisted = " ".join(re.findall(r"any (?:unlisted )?(\w+ or \w+)", calls))
        if calls == "each write" or (write in calls if is_listed else write.split()[0] in unlisted):
            return int(count)
    return 1


def judge(author, provider):
    page = text(author.client.get(f"/integrations/{SLUG}/submit/"))
    intended = {write: author.count_intended(write) for write in WRITES}
    assert count_received(provider) == intended
    assert {write: count_stated(page, write, write in author.listed) for write in WRITES} == intended
    assert f"idempotent? {author.answer}" in page
    assert [finding.code for finding in revisions.list_findings(load_revision()) if finding.severity == "error"] == []


@pytest.mark.long("document")
@pytest.mark.parametrize("is_suggested", [False, True])
def test_no_takes_back_what_yes_allowed(draft, ann, paul, provider, is_suggested):
    author = Author(ann, paul)
    author.choose(NATURE, is_suggested)
    author.add(WRITES[0])
    author.allow(WRITES[1])
    judge(author, provider)
    author.choose(NO, is_suggested)
    judge(author, provider)


@pytest.mark.long("sweeps")
@pytest.mark.parametrize(
    "seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.long("sweeps")) for seed in range(2, 12))]
)
def test_the_sentence_holds_after_each_edit(draft, ann, paul, provider, seed):
    author, random = Author(ann, paul), Random(seed)
    for _ in range(10):
        choice = partial(author.choose, random.choice((NO, NATURE, HEADER)), random.random() < 0.5)
        write, retries = random.choice(WRITES), random.choice((1, 3))
        others = [partial(author.add, write), partial(author.allow, write), partial(author.set_retries, retries)]
        random.choice([choice, choice, *others])()
        judge(author, provider)


def test_a_renamed_contract_does_not_introduce_the_retries_that_it_had():
    before, after = (
        documents.parse({"contracts": [{"name": name, "protocol": "rest", "policy": {"retry": {"max_retries": 2}}}]})
        for name in ("cards", "card-lookup")
    )
    assert repeated_writes.list_first_retries(before, after) == []
    assert repeated_writes.list_first_retries(None, after) == ["card-lookup"]
