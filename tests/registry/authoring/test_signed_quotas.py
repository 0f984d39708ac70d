"""A daily quota needs an answer on sharing. One that was signed without it only needs it when the limits change."""

from unittest import mock

import pytest

from registry.authoring import revisions
from registry.design.record.policy import RateLimit
from registry.design.rules.base import RULES_BY_PART
from registry.design.rules.calls.limits import QUOTA_RULE
from tests import sample_data
from tests.monitoring.alerting import versions


def build_document(staging=None, **limits):
    document = sample_data.build_document()
    policy = document["contracts"][0]["policy"]
    policy["rate_limit"] |= {"shared_by_instances": None} | limits
    if staging:
        policy["environments"] = [{"environment": "staging", "rate_limit": staging}]
    return document


@pytest.mark.long("authoring")
def test_only_new_or_changed_limits_need_the_answer(approved, ann, sign):
    def list_severities(document):
        findings = revisions.check_record(signed, revisions.parse(document))
        return [finding.severity for finding in findings if finding.code == QUOTA_RULE]

    older_rules = [rule for rule in RULES_BY_PART[RateLimit] if rule.code != QUOTA_RULE]
    with mock.patch.dict(RULES_BY_PART, {RateLimit: older_rules}):
        signed = versions.approve(build_document(), ann, sign)

    assert list_severities(build_document()) == ["hint"]
    assert list_severities(build_document(daily_quota=400_000)) == ["error"]
    assert list_severities(build_document(staging={"daily_quota": 100_000})) == ["error"]
    assert list_severities(build_document(daily_quota=400_000, shared_by_instances=False)) == []
    assert list_severities(build_document(daily_quota=None)) == []
