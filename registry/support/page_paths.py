"""The pages that tasks and notices link to. Django's `reverse` would load the whole console into every worker."""

import re
from urllib.parse import urlencode

PATHS = {
    "account": "/account/",
    "alerts-set-up": "/alerts/set-up/",
    "audit-log": "/trail/",
    "change-set": "/change-sets/{}/",
    "change-set-promote": "/change-sets/{}/promote/",
    "changes": "/integrations/{}/changes/",
    "connect": "/integrations/{}/live/connect/",
    "connections": "/connections/",
    "integration-alerts": "/integrations/{}/alerts/",
    "manual-page": "/manual/{}/",
    "confirm": "/integrations/{}/confirm/",
    "design": "/integrations/{}/design/",
    "home": "/",
    "integration": "/integrations/{}/",
    "integration-dead-letters": "/integrations/{}/dead-letters/",
    "integrations": "/integrations/",
    "letter": "/dead-letters/letters/{}/",
    "live": "/integrations/{}/live/",
    "override": "/integrations/{}/live/overrides/{}/",
    "people": "/people/",
    "person": "/people/{}/",
    "problems": "/problems/",
    "redrive": "/dead-letters/redrives/{}/",
    "release": "/integrations/{}/live/release/",
    "reorganisation": "/reorganise/{}/",
    "report-results": "/integrations/{}/test-results/",
    "retire": "/integrations/{}/retire/",
    "review": "/integrations/{}/review/",
    "roll-back": "/integrations/{}/live/roll-back/",
    "rollout": "/integrations/{}/live/rollouts/{}/",
    "source": "/dead-letters/{}/",
    "source-destinations": "/dead-letters/{}/destinations/",
    "system": "/systems/{}/",
    "take-up": "/integrations/{}/put-aside/{}/",
    "team": "/teams/{}/",
    "webhook": "/webhooks/{}/",
}


def build_path(page: str, *arguments: object, **query: str) -> str:
    path = PATHS[page].format(*arguments)
    return f"{path}?{urlencode(query)}" if query else path


def build_checks_path(slug: str) -> str:
    return build_path("integration", slug, show="checks") + "#checks"


def find_integration_slug(path: str) -> str | None:
    match = re.match(r"/integrations/([^/]+)/", path)
    return match and match[1]
