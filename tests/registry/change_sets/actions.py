"""What people do with a change set, through its services."""

from registry.authoring import house_rules, rechecks
from registry.change_sets import previews, reading
from registry.models import Integration

SLUG = "orders-to-payments"
API = f"{SLUG}/payments-api"


def read_state(change_set):
    return previews.compute_state(reading.list_entries(change_set))


def submit(change_set, by, **typed):
    warnings = previews.collect_new_warnings(reading.list_entries(change_set))
    fields = {"state": read_state(change_set), "justifications": dict.fromkeys(warnings, "Agreed")} | typed
    return previews.submit(change_set, title="Move", reason="It moves.", by=by, **fields)


def add_house_rule(require, *, by):
    """Add a warning about contracts, and return its code."""
    house_rules.save("ours", {"each": "contracts", "require": require, "severity": "warning"}, by=by)
    rechecks.request(list(Integration.objects.values_list("pk", flat=True)))
    rechecks.recheck()
    return "house/ours"
