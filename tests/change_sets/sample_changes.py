"""Changes that a set can carry."""

from tests.change_sets import steps

FEW_RETRIES = {"each": "contracts", "require": {"policy.retry.max_retries": {"max": 2}}}


def get_contract(document):
    return next(contract for contract in document["contracts"] if contract["protocol"] == "rest")


def move_url(document):
    rows = get_contract(document)["base_urls"]
    next(row for row in rows if row["environment"] == "production")["url"] = steps.NEW_URL


def add_region(document):
    get_contract(document)["base_urls"].append({"environment": "asia", "url": "https://asia.example.org"})


def shorten_total(document):
    get_contract(document)["policy"]["timeouts"]["total_ms"] = 8_000


def require_header(document):
    for operation in get_contract(document)["operations"]:
        if operation["method"] == "POST":
            operation["headers"].append({"name": "X-Tenant", "value": "the tenant", "required": True})


def reword(document):
    document["overview"]["purpose"] = "Take the money."
