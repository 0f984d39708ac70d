"""A query is obeyed, refused, or named as ignored."""

from urllib.parse import urlencode

import pytest
from django.utils import timezone

from registry.authoring import integrations, labels

LIST = "/api/v1/integrations"
INTEGRATION = f"{LIST}/orders-to-payments"


@pytest.mark.long("authoring")
def test_a_repeated_filter_finds_what_its_values_find_one_by_one(approved, ann, client_for):
    for slug, team, criticality in (("second", "platform", "high"), ("third", "checkout", "medium")):
        document = {
            "overview": {"criticality": criticality, "type": "file_based"},
            "parties": [{"role": "provider", "system": f"{slug}-system", "team": team}],
        }
        labels.tag([integrations.create(name=slug, slug=slug, document=document, by=ann).pk], [slug], by=ann)
    client, today = client_for(ann), str(timezone.now().date())

    def find(**query):
        slugs, url = [], f"{LIST}?{urlencode(query | {'size': 2}, doseq=True)}"
        while url:
            page = client.get(url).json()
            slugs += [row["slug"] for row in page["items"]]
            url = page["next"]
        return sorted(slugs)

    for name, texts in {
        "team": ["payments", "platform"],
        "system": ["third-system", "order-service"],
        "criticality": ["low", "high"],
        "type": ["synchronous", "file_based"],
        "state": ["active", "proposed"],
        "revision_state": ["approved", "draft"],
        "tag": ["second", "third"],
        "q": ["second", "payments"],
        "live_on": [today, "2020-01-01"],
        "checked_since": ["2020-01-01", "2099-01-01"],
    }.items():
        assert find(**{name: texts}) != find(**{name: texts[-1]}), name
        for others in ({}, {"role": "provider", "team": ["checkout", "payments"]}, {"live_on": today}):
            one_by_one = {slug for text in texts for slug in find(**others | {name: text})}
            assert find(**others | {name: texts}) == sorted(one_by_one), (name, others)


@pytest.mark.parametrize("texts", [["\x00", "a"], [str(number) for number in range(101)]], ids=["unprintable", "many"])
def test_each_value_is_checked(ann, client_for, texts):
    assert client_for(ann).get(LIST, {"team": texts}).status_code == 422


@pytest.mark.parametrize(
    ("url", "ignored"),
    [
        (f"{LIST}?team=a&team=b&role=consumer&size=1&size=1", None),
        (f"{LIST}?order=name&order=-name", "order=name"),
        (f"{LIST}?role=consumer", "role"),
        (f"{LIST}?q=1+2+3+4+5+6+7+8+9+10", "q=9%2010"),
        (f"{INTEGRATION}/releases?environment=staging&environment=production", "environment=staging"),
        (f"{INTEGRATION}/overrides?environment=staging&more=200", "environment"),
        (f"{INTEGRATION}/overrides?more=7", "more"),
        (f"{INTEGRATION}/exports/json?contract=payments-api", "contract"),
        (f"{INTEGRATION}/revisions/1.0?format=yaml", None),
        ("/api/v1/teams?size=1&%C3%A9%0A=1", "size, %C3%A9%0A"),
    ],
)
def test_a_header_names_what_was_ignored(approved, ann, client_for, url, ignored):
    response = client_for(ann).get(url)
    assert (response.status_code, response.get("Registry-Ignored")) == (200, ignored)


@pytest.mark.parametrize(
    "path", ["/api/v1/settings", "/api/v1/settings/orders-to-payments/as/envoy", "/spring/orders-to-payments/default"]
)
def test_settings_stay_those_of_the_token(service, path):
    response = service.get(f"{path}?environment=staging")
    assert (response.content, response["Registry-Ignored"]) == (service.get(path).content, "environment")
