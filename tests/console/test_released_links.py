"""The addresses that the last release wrote into mails, chats, alert rules, API answers and SDK messages open."""

from django.urls import resolve

BASE = "/integrations/orders-to-payments"
ROUTES = {
    "/": "home",
    "/account/": "account",
    "/alerts/set-up/": "alerts-set-up",
    "/change-sets/1/": "change-set",
    "/change-sets/1/promote/": "change-set-promote",
    "/connections/": "connections",
    "/dead-letters/1/": "source",
    "/dead-letters/1/destinations/": "source-destinations",
    "/dead-letters/letters/1/": "letter",
    "/dead-letters/redrives/1/": "redrive",
    "/people/": "people",
    "/people/1/": "person",
    "/problems/": "problems",
    "/reorganise/1/": "reorganisation",
    "/rules/chain-retries/": "rule",
    "/sign-in/invitation/": "invitation",
    "/sign-in/reset/": "password-reset",
    "/systems/shop/": "system",
    "/teams/shop/": "team",
    "/trail/": "audit-log",
    "/verify/0a1b/": "verify",
    "/webhooks/1/": "webhook",
    f"{BASE}/": "integration",
    f"{BASE}/alerts/": "integration-alerts",
    f"{BASE}/changes/": "changes",
    f"{BASE}/confirm/": "confirm",
    f"{BASE}/dead-letters/": "integration-dead-letters",
    f"{BASE}/dead-letters/new/": "source-new",
    f"{BASE}/design/": "design",
    f"{BASE}/live/": "live",
    f"{BASE}/live/connect/": "connect",
    f"{BASE}/live/diff/": "releases-diff",
    f"{BASE}/live/overrides/1/": "override",
    f"{BASE}/live/release/": "release",
    f"{BASE}/live/roll-back/": "roll-back",
    f"{BASE}/live/rollouts/1/": "rollout",
    f"{BASE}/monitoring/checks/staging/api/": "synthetic-check",
    f"{BASE}/put-aside/1/": "take-up",
    f"{BASE}/retire/": "retire",
    f"{BASE}/review/": "review",
    f"{BASE}/test-results/": "report-results",
}


def test_released_addresses_are_still_the_routes_of_their_pages():
    assert {path: resolve(path).url_name for path in ROUTES} == ROUTES
