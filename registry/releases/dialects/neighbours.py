"""A file is loaded beside the files of other integrations, whose contracts may have the same names."""

import hashlib
from collections.abc import Iterable
from dataclasses import replace

from registry.design.record.findings import Severity

from .base import NAME_SEPARATOR, SEVERITY_ORDER, Dialect, Loss, Rendering, Settings

MAX_NAME_LENGTH = 46
"""A longer server name doesn't fit nginx's default hash table."""
MAX_NAMED_COLLISIONS = 5


def build_unique_name(integration: str, contract: str) -> str:
    """Return a name with the integration and the contract. One that would be too long or ambiguous ends in a hash."""
    name = f"{integration}{NAME_SEPARATOR}{contract}"
    if len(name) <= MAX_NAME_LENGTH and name.count(NAME_SEPARATOR) == 1:
        return name
    ending = NAME_SEPARATOR + hashlib.sha256(f"{integration}/{contract}".encode()).hexdigest()[:8]
    return name[: MAX_NAME_LENGTH - len(ending)].rstrip(".-") + ending


def write_file(
    dialect: Dialect,
    settings: Settings,
    *,
    has_unique_names: bool,
    only_contract: str = "",
    neighbours: Iterable[Settings] = (),
) -> Rendering:
    """Return the file, whose differences include how it collides with other files."""
    if only_contract:
        contracts = {only_contract: settings["contracts"][only_contract]}
        settings = {**settings, "contracts": contracts, "only_contract": only_contract}
    if dialect.shares_names and has_unique_names:
        rendering = _write_with_unique_names(dialect, settings)
    else:
        rendering = dialect.write(settings)
    losses = list(rendering.losses)
    if dialect.shares_names and not has_unique_names:
        losses.append(_describe_collision(settings, neighbours))
    if dialect.shares_names and dialect.beside_others:
        losses.append(Loss("neighbours", "Beside other configuration", dialect.beside_others, Severity.HINT))
    losses.sort(key=lambda loss: SEVERITY_ORDER.index(loss.severity))
    return replace(rendering, losses=tuple(losses))


def _write_with_unique_names(dialect: Dialect, settings: Settings) -> Rendering:
    contracts = {}
    for name, contract in settings["contracts"].items():
        contracts[build_unique_name(settings["integration"], name)] = {**contract, "short_name": name}
    rendering = dialect.write({**settings, "contracts": contracts, "has_unique_names": True})
    losses = []
    for loss in rendering.losses:
        # A path leads into the served settings, which have the short names.
        unique_name = loss.path.partition("[")[2].partition("]")[0]
        if unique_name in contracts:
            loss = replace(loss, path=loss.path.replace(unique_name, contracts[unique_name]["short_name"], 1))
        losses.append(loss)
    return replace(rendering, losses=tuple(losses))


def _describe_collision(settings: Settings, neighbours: Iterable[Settings]) -> Loss:
    stated_value = "Names without the integration"
    collisions = []
    for neighbour in neighbours:
        for name in sorted(settings["contracts"].keys() & neighbour["contracts"].keys()):
            collisions.append(f"{name} of {neighbour['integration']}")
    if collisions:
        instead = f"Collides with {', '.join(collisions[:MAX_NAMED_COLLISIONS])}. Use names=unique."
        return Loss("names", stated_value, instead, Severity.WARNING)
    instead = "Collides with the file of any integration that has a contract of the same name. Use names=unique."
    return Loss("names", stated_value, instead, Severity.HINT)
