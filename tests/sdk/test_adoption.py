"""Each SDK makes seeded calls for a draft, and the same calls after a timeout is signed.

What the callers saw judges what the console said before, and what it shows afterwards.
"""

import random
import re
import secrets
import sys
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

import pytest
from sdk_contract.harness import Harness
from sdk_contract.provider import Provider, Reply

from registry.accounts import tokens
from registry.authoring import integrations, revisions
from registry.models import Environment, Organisation, Person, System
from server.demo.runtimes import SMALL_JVM, build_java_classpath
from server.places import PROJECT
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import Window, load_revision, parse, read_text
from tests.sdk.conftest import wait_until
from tests.sdk.languages import install_node_packages, require_java

pytestmark = pytest.mark.long("sdks")

SPRING_CLIENTS = ("interceptor", "filter")
CLIENTS = {
    "python": ("sync", "async"),
    "node": ("fetch", "node-fetch", "undici"),
    "java": ("sync", "async", *SPRING_CLIENTS),
}
SLOW_BODY, SLOW_HEADERS, OUTAGE = Reply(body=b"1234", drip_s=0.7), Reply(after_s=2.8), Reply(503)
REPLIES = {
    "production": [*[OUTAGE] * 10, *[SLOW_BODY] * 3, SLOW_HEADERS, Reply(after_s=1.1)],
    "staging": [*[Reply(after_s=0.3)] * 5, *[Reply(after_s=5.2)] * 2],
}
FAST_CALLS = {"production": 100, "staging": 5}
"""These come first and one by one, so that a process that is still loading its code delays few of them."""
OWN_TIMEOUT_MS = 500
TYPED_MS = 2_000


@dataclass
class Service:
    harness: Harness
    provider: Provider
    options: dict[str, object]
    folder: Path

    def count_failures(self, environment, *, is_signed):
        """Run one instance, which sends its last report when it stops."""
        system, ada = System.objects.get(slug="order-service"), Person.objects.get(username="ada")
        _, token = tokens.issue_service(
            name="shop", environment=Environment.objects.get(slug=environment), system=system, by=ada
        )
        name = secrets.token_hex(4)
        self.harness.query("start", token=token, instance=name, cache_dir=str(self.folder / name), **self.options)
        wait_until(lambda: bool(self.harness.query("state")["release"]) == is_signed, 20)
        call = {"contract": "payments-api", "method": "GET", "path": f"{self.provider.url}/payments"}
        replies = random.Random(str(self.options["integration"])).sample(
            REPLIES[environment], len(REPLIES[environment])
        )
        self.provider.forget()
        answers = [self.harness.query("call", **call) for _ in range(FAST_CALLS[environment])]
        self.provider.will(*replies)
        answers += self.harness.query("call_together", count=len(replies), gap_ms=15, **call)["answers"]
        self.provider.will(SLOW_HEADERS)
        answers.append(self.harness.query("call", timeout_ms=OWN_TIMEOUT_MS, **call))
        assert self.harness.query("call", **call).get("status") == 200, "the faults have harmed a healthy call"
        self.harness.query("stop")
        return sum(answer.get("status") != 200 for answer in answers)

    def run_everywhere(self, *, is_signed):
        return {environment: self.count_failures(environment, is_signed=is_signed) for environment in REPLIES}


def build_command(language):
    if language == "java":
        require_java()
        return ["java", *SMALL_JVM, "-cp", build_java_classpath("spring-boot-starter"), "integrationregistry.Harness"]
    if language == "node":
        install_node_packages()
        return ["node", str(PROJECT / "sdk/node/test/harness.js")]
    return [sys.executable, str(PROJECT / "sdk/contract/harness_python.py")]


@pytest.fixture(params=[f"{language} {face}" for language, faces in CLIENTS.items() for face in faces])
def service(request, registry_url, provider, tmp_path, monkeypatch):
    monkeypatch.setenv("PYTHONPATH", str(PROJECT / "sdk/python/src"))
    language, face = request.param.split()
    options = {"url": registry_url, "integration": f"{language}-{face}", "face": face, "wait_s": 0}
    with closing(Harness(build_command(language))) as harness:
        yield Service(harness, provider, options | {"base_url": provider.url}, tmp_path)


def create_draft(slug, author):
    Organisation.objects.update_or_create(pk=1, defaults={"requires_completeness": False, "requires_details": False})
    contract = {"name": "payments-api", "protocol": "rest", "consumer": "order-service", "provider": "payment-service"}
    return integrations.create(
        name=slug, slug=slug, document=sample_data.build_document(contracts=[contract]), by=author
    )


def read_stated_range(sentences, environment):
    match = re.search(rf"in {environment.title()}, (.{{1,20}}?) of \d+ successful calls took longer", sentences)
    assert match, sentences
    counts = [int(count) for count in re.findall(r"\d+", match[1])] or [0]
    return range(0 if "at most" in match[1] else counts[0], counts[-1] + 1)


def count_shown_failures(page):
    cells = parse(page.content).select_one(".call-durations details").select("td:last-child")
    return sum(int(read_text(cell)) for cell in cells)


def test_a_proposed_timeout_fails_no_call_and_a_typed_one_as_many_as_stated(service, module_change):
    slug, author = service.options["integration"], sign_in(module_change.ann)
    integration = create_draft(slug, module_change.ann)

    def sign_total(typed):
        Window(author, slug).type("contracts.0.policy.timeouts.total_ms", typed)
        sentences = text(author.get(f"/integrations/{slug}/submit/"))
        module_change.submit(load_revision(slug))
        return sentences

    unsigned = service.run_everywhere(is_signed=False)
    assert unsigned == {"production": 11, "staging": 1}
    design = text(author.get(f"/integrations/{slug}/design/"))
    proposal = re.search("Take (.{1,10}) as total timeout", design)
    assert proposal, design
    sign_total(proposal[1])
    assert service.run_everywhere(is_signed=True) == unsigned

    integration.refresh_from_db()
    revisions.start_draft(integration, by=module_change.ann)
    sentences = sign_total(f"{TYPED_MS} ms")
    shortened = service.run_everywhere(is_signed=True)
    for environment in REPLIES:
        lost_in_two_rounds = 2 * (shortened[environment] - unsigned[environment])
        assert lost_in_two_rounds > 0
        assert lost_in_two_rounds in read_stated_range(sentences, environment)
    failures = 2 * unsigned["production"] + shortened["production"]
    if service.options["face"] in SPRING_CLIENTS:
        failures -= 3  # in each round, their own timeout cancels one call, and a cancelled call is no failure
    assert count_shown_failures(author.get(f"/integrations/{slug}/?show=observed")) == failures
