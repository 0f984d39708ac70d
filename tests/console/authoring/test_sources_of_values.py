"""Every value of a new draft comes from an input, or from a derivation that is listed here (ADR 55)."""

import re

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile

from registry.authoring import revisions
from registry.design.skeletons import TEMPLATES
from tests.console.browsing import sign_in
from tests.console.document.blocks import (
    DESIGN,
    OPEN_FINDINGS,
    SLUG,
    load_revision,
    load_root,
    parse,
    run_command,
    start,
)
from tests.registry.importers import corpus

pytestmark = pytest.mark.long("sweeps")

DERIVATIONS = {
    "overview.type": "the kind, or the file's format",
    "contracts.*.protocol": "the kind, or the file's format",
    "parties.*.role": "the field in which the system was named",
    "parties.*.team": "the catalog",
    "parties.*.contact": "the catalog",
    "contracts.*.name": "the slug and the protocol",
    "contracts.*.operations.*.name": "the method and the path",
    "contracts.*.base_urls.*.environment": "the field's label, or the server's name",
    "events.*.envelope": "the CloudEvents of the file, or of the event above",
}
FROM_FILES = {
    r".*\.(rto|rpo|retention|rotation_period|window|lasting|\w+_ms)": "a time of the file, in the field's unit",
    r".*\.(\w+_schema|required|location|sent_by|method)": "the description's own statement, as the record spells it",
    r".*\.authentication\.(type|header)": "the description's security scheme",
    r".*\.errors\.\*\.(status|notes)": "the description's responses, in which `default` is 4xx and 5xx",
    r".*\.idempotent": "the file's answer, the key that its writes take, or that it has only reads",
    r"topics\.\*\.kind": "a channel is a topic, unless its binding says queue",
    r"contracts\.\*\.base_urls\.\*\.url": "the server's scheme, host and path",
}
FROM_TEMPLATE = {
    r".*\.(\w*action|retry_on_network_errors|jitter|strategy|guarantee|kind|condition)": "a phrase of the template",
    r"notes\.\*\.title": "the heading above the text",
}
SAMPLES = sorted(path.name for path in corpus.SAMPLES_DIR.iterdir() if path.is_file())


def iter_values(content, pattern=""):
    if isinstance(content, dict):
        for name, inner in content.items():
            yield from iter_values(inner, f"{pattern}.{name}".lstrip("."))
    elif isinstance(content, list):
        for inner in content:
            yield from iter_values(inner, f"{pattern}.*" if isinstance(inner, dict) else pattern)
    else:
        yield pattern, content


def list_untraced(inputs, derivations):
    """A value is traced if the inputs have each of its words."""
    known_text = inputs.lower().replace(",", "")
    untraced = {}
    for pattern, value in iter_values(load_revision().document):
        is_derived = pattern in DERIVATIONS or any(re.fullmatch(derived, pattern) for derived in derivations)
        words = re.findall(r"\w+", str(value).lower())
        if not is_derived and (isinstance(value, bool) or not all(word in known_text for word in words)):
            untraced[pattern] = value
    return untraced


@pytest.mark.slow
@pytest.mark.parametrize("kind", [template.name for template in TEMPLATES])
def test_a_new_record_and_its_new_items_hold_only_what_was_typed(catalog, ann, kind):
    client = start(ann, kind)
    inputs = "order-service payment-service high Pay."
    assert list_untraced(inputs, {}) == {}
    assert {finding.code for finding in revisions.list_findings(load_revision()) if not finding.is_checklist} <= {
        "topics-missing",
        *OPEN_FINDINGS.get(kind, ()),
    }
    assert len(parse(client.get(DESIGN).content).select(".is-needed")) <= 1
    run_command(client, "add", "contracts", "rest")
    operations = load_root()["contracts"].children[-1]["operations"].pointer
    for pointer, line in ((operations, "POST /a\nDELETE /a/{id}"), ("events", "paid\nfailed"), ("contracts", "grpc")):
        assert run_command(client, "add", pointer, line)["state"] == "saved"
        inputs += line
    assert list_untraced(inputs, {}) == {}


@pytest.mark.slow
@pytest.mark.parametrize("name", SAMPLES)
def test_an_import_holds_only_what_its_file_states(catalog, ann, name):
    client, content = sign_in(ann), corpus.read_sample(name)
    preview = client.post("/integrations/new/", {"file": SimpleUploadedFile(name, content.encode())})["Location"]
    answers = {"name": "A", "slug": SLUG, "provider": "payment-service", "consumer": "order-service", "create": "1"}
    assert client.post(preview, answers).status_code == 302
    derivations = FROM_FILES | FROM_TEMPLATE if name.endswith(".md") else FROM_FILES
    assert list_untraced(f"{content} {answers}", derivations) == {}
    for event in load_revision().record.events:
        assert not event.type or event.type in content
