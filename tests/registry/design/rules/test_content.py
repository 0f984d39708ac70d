"""Checks follow what a record holds. The judge is the same record with the right type."""

import copy

import pytest

from registry.design import rules
from registry.design.record import documents
from tests.full_record import FULL


def check(document):
    return {
        (finding.code, finding.path, finding.message): finding for finding in rules.check(documents.parse(document))
    }


def build_document(kind):
    document = copy.deepcopy(documents.dump(FULL))
    document["overview"] |= {"type": kind, "criticality": "critical"}
    document["contracts"] = [{"name": "pay", "protocol": "rest"}]
    document["events"], document["topics"] = [{"name": "paid", "topic": "payments"}], [{"name": "payments"}]
    document["monitoring"] = {"metrics": [{"name": "integration_requests_total"}]}
    document["testing"] = {"scenarios": [{"title": "It works", "kind": "happy"}]}
    return {name: part for name, part in document.items() if name not in ("deduplication", "answers")}


@pytest.mark.parametrize("kind", ["synchronous", "asynchronous"])
def test_a_stale_type_hides_no_check(kind):
    stale, right = check(build_document(kind)), check(build_document("bidirectional"))
    assert right.keys() - stale.keys() == set()
    [finding] = [finding for finding in stale.values() if finding.code == "type-differs"]
    assert (finding.severity, finding.fix) == ("hint", "Choose Bidirectional.")


def test_what_only_the_content_calls_for_is_a_hint():
    def find_severity(kind):
        [finding] = [
            finding for finding in check(build_document(kind)).values() if "Duplicate event" in finding.message
        ]
        return finding.severity

    assert (find_severity("synchronous"), find_severity("bidirectional")) == ("hint", "warning")


@pytest.mark.parametrize(
    ("name", "is_personal"),
    [
        *(
            (name, False)
            for name in ("email_id", "emailId", "emailID", "phone_number_ids", "street-id", "password_reset_uuid")
        ),
        *(
            (name, True)
            for name in ("email", "tax_id", "taxId", "passport_id", "passportId", "email_identity", "religion_id")
        ),
    ],
)
def test_an_id_is_only_personal_if_it_is_the_datum_itself(name, is_personal):
    schema = f'{{"type": "object", "properties": {{"{name}": {{"type": "string"}}}}}}'
    findings = check({"events": [{"name": "sent", "data_schema": schema}]})
    assert any(rule == "personal-data-unmarked" for rule, *_ in findings) == is_personal
