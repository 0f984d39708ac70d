"""The signed designs of the recorded services."""

from model_bakery import baker

from registry.authoring import integrations
from registry.models import System, Team
from registry.review import submitting
from tests import states
from tests.monitoring.traffic.recording import ALWAYS_HEALTHY, EDGES, GRPC_PROVIDERS

PAIRS = [(consumer, provider) for consumer, providers in EDGES.items() for provider in providers]
FAILING_PROVIDERS = sorted({provider for _, provider in PAIRS} - {ALWAYS_HEALTHY})
ON_CALL = {
    "python": "books",
    "python-stable": "shop",
    "node": "web",
    "go": "shop",
    "go-alone": "tax",
    "spring": "books",
}
ALERT = {"name": "integration_error_rate", "type": "gauge", "condition": "above", "threshold": "10", "severity": "high"}


def approve_designs(addresses, ann, sign):
    """Return the integration of each pair."""
    for team, slugs in (("checkout", EDGES), ("payments", addresses)):
        for slug in slugs:
            baker.make(System, slug=slug, name=slug, team=Team.objects.get(slug=team))
    by_pair = {}
    for consumer, provider in PAIRS:
        document = build_document(consumer, provider, addresses[provider])
        name = f"{consumer}-to-{provider}"
        integration = integrations.create(name=name, slug=name, document=document, by=ann)
        draft = integration.revisions.get()
        review = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="New", justification="As it runs")
        states.approve(review, sign)
        integration.refresh_from_db()
        by_pair[consumer, provider] = integration
    return by_pair


def build_document(consumer, provider, address):
    contract = {
        "name": provider,
        "consumer": consumer,
        "provider": provider,
        "protocol": "grpc" if provider in GRPC_PROVIDERS else "rest",
        "base_urls": [{"environment": "production", "url": address}],
        "policy": {"timeouts": {"read_ms": 500}},
    }
    route = {"condition": "Any alert", "channel": "pagerduty", "target": ON_CALL[consumer]}
    return {
        "overview": {"type": "synchronous", "criticality": "low", "purpose": "Serve the shop."},
        "parties": [
            {"role": "consumer", "system": consumer, "team": "checkout"},
            {"role": "provider", "system": provider, "team": "payments", "contact": f"{provider}@example.com"},
        ],
        "contracts": [contract],
        "sla": {"availability_percent": "99.9"},
        "monitoring": {"metrics": [ALERT], "alert_routes": [route]},
    }
