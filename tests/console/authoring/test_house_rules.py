"""Stored house rules apply wherever a record is checked."""

import pytest

from registry.authoring import house_rules, rechecks
from registry.models import Integration
from registry.review import submitting
from registry.support.errors import Invalid
from tests.console.browsing import markup, text

PAGE = "/rules/house/few-retries/"


@pytest.fixture
def rule(draft, ada, ann, client):
    client.force_login(ann)
    definition = {"message": "Retry <once>.", "each": "contracts", "require": {"policy.retry.max_retries": {"max": 1}}}
    return house_rules.save("few-retries", definition, by=ada)


@pytest.mark.slow
@pytest.mark.parametrize("page", ["design/", "submit/"])
def test_the_document_and_the_submit_page_show_the_finding_with_a_link(rule, client, page):
    response = client.get(f"/integrations/orders-to-payments/{page}")
    assert "policy.retry.max_retries is 2, but must be at most 1." in text(response)
    assert f'href="{PAGE}"' in markup(response)


def test_an_error_blocks_submission_until_the_rule_is_deleted(rule, draft, ann, ada):
    with pytest.raises(Invalid, match="must be fixed"):
        submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First")
    house_rules.delete(rule, by=ada)
    assert submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First").is_open


def test_unchanged_records_are_checked_with_a_new_rule(rule):
    rechecks.recheck()
    assert Integration.objects.with_finding("house/few-retries").count() == 1


def test_the_rule_is_listed_and_has_a_page(rule, client, django_assert_max_num_queries):
    assert "Retry &lt;once&gt;." in client.get("/rules/?q=few-retries").content.decode()
    with django_assert_max_num_queries(10):
        assert "max: 1" in text(client.get(PAGE))
    assert client.get("/rules/house/other/").status_code == 404
