"""The tabs of *Problems*, the lists behind each, and the menu of environments.

`source` is the name of the list that is shown. A side is production, or all other environments.
"""

from typing import Any

from console.integration.environment_menu import Choice, EnvironmentMenu
from console.requests import PageRequest
from registry.models import Environment

TIDY = "tidy"
TABS = {"": "Now", "alerts": "Alerts", "differences": "Differences from designs", TIDY: "Not urgent"}
"""By the name of their first list."""
LISTS = {
    "alerts": {"alerts": "Firing", "ended-alerts": "Earlier"},
    "differences": {
        "differences": "Differences",
        "undesigned": "Without a design",
        "not-observed": "Not observed",
        "left-out": "Ignored calls",
    },
}
UNTIDY_LISTS = (TIDY, "missed-levels", "overrides", "reviews", "conflicts", "findings", "not-set-up")


def build_context(source: str, counts: dict[str, str]) -> dict[str, Any]:
    current = TIDY if source in UNTIDY_LISTS else ""
    for tab, lists in LISTS.items():
        if source in lists:
            current = tab
    return {
        "tab": current,
        "tabs": [(name, label, counts.get(name, "")) for name, label in TABS.items()],
        "lists": LISTS.get(current, {}),
    }


def build_side_menu(request: PageRequest, hidden_count: str, *, is_production: bool) -> EnvironmentMenu:
    """`hidden_count` is the number of problems on the side that isn't shown."""
    choices = []
    for label, side in (("Production", ""), ("Other environments", "others")):
        is_current = is_production == (side == "")
        shown_label = f"{label} · {hidden_count}" if hidden_count and not is_current else label
        choices.append(Choice(shown_label, _replace_param(request, "in", side), is_current))
    other_side = "other environments" if is_production else "production"
    return EnvironmentMenu(choices, f"{hidden_count} more in {other_side}" if hidden_count else "")


def build_environment_menu(request: PageRequest, environments: list[Environment]) -> EnvironmentMenu:
    names = {"": "All environments"} | {environment.slug: environment.name for environment in environments}
    current = request.GET.get("environment", "")
    if current not in names:
        current = ""
    return EnvironmentMenu(
        [Choice(name, _replace_param(request, "environment", slug), slug == current) for slug, name in names.items()]
    )


def _replace_param(request: PageRequest, name: str, value: str) -> str:
    query = request.GET.copy()
    for dropped_name in (name, "cursor"):
        query.pop(dropped_name, None)
    if value:
        query[name] = value
    return f"?{query.urlencode()}"
