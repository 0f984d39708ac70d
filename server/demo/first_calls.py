"""Ends when the registry has the first calls of the demo's services, so that its first pages show figures."""

import time
from collections import defaultdict

import django

from registry.demo import services
lazy from registry.models import Environment, Integration
lazy from registry.monitoring.promises.evidence import load_evidence

MAX_WAIT_S = 30
"""A service never reports if a user has revoked its token or removed its contract."""
ENVIRONMENT = "production"


def main() -> None:
    django.setup()
    contracts_by_slug = defaultdict(set)
    for deployment in services.load_deployments():
        if deployment.environment == ENVIRONMENT:
            for traffic in deployment.traffic:
                contracts_by_slug[traffic.integration].add(traffic.contract)
    deadline = time.monotonic() + MAX_WAIT_S
    while not are_reported(contracts_by_slug) and time.monotonic() < deadline:
        time.sleep(0.3)


def are_reported(contracts_by_slug: dict[str, set[str]]) -> bool:
    integrations = Integration.objects.filter(slug__in=contracts_by_slug)
    for environment in Environment.objects.filter(slug=ENVIRONMENT):
        for evidence in load_evidence(integrations, environment).values():
            if contracts_by_slug[evidence.release.integration.slug] - evidence.called_contracts:
                return False
    return True


if __name__ == "__main__":
    main()
