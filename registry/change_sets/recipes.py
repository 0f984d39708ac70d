"""The kinds of change that a set starts from, and the edits that each means for one record."""

from collections.abc import Callable

from registry.authoring import revisions
from registry.design.change_sets import copying
from registry.design.change_sets.apis import ApiTraits, find_operation_step, index_contracts
from registry.design.change_sets.edits import ASKED, DoesNotFit, Edit
from registry.design.change_sets.replacing import replace_system
from registry.design.change_sets.stored import Recipe
from registry.design.record import documents, pointers
from registry.design.record.base import Part
from registry.design.record.system_names import SystemNames
from registry.models import Revision
from registry.search import system_index

EVERY_CONTRACT = "contracts[*]"


def build_edits(recipe: Recipe, revision: Revision) -> copying.Copy:
    """Return the set's edits for one record.

    `revision` is in force, or a draft that has the change already. Raises DoesNotFit.
    """
    if revision.state == Revision.State.DRAFT:
        assert revision.integration.in_force is not None
        return copying.Copy(copying.list_own_edits(revision.integration.in_force.record, revision.record))
    if recipe["kind"] == "copy":
        before, after = documents.parse_stored(recipe["before"]), documents.parse_stored(recipe["after"])
        return copying.copy_change(before, after, revision.record)
    if recipe["kind"] == "replacement":
        names = SystemNames(revision.record, system_index.load_names(revision.record))
        return replace_system(revision.record, names, recipe["system"], recipe["party"])
    return copying.Copy(_BUILDERS[recipe["kind"]](recipe, revision))


def _set_values(recipe: Recipe, revision: Revision) -> list[Edit]:
    edits = []
    for path, value in recipe["values"]:
        if not path.startswith(EVERY_CONTRACT):
            edits.append(Edit(path, value))
            continue
        for contract_path, contract in index_contracts(revision.record).items():
            if recipe["provider"] in ("", contract.provider):
                edits.append(Edit(contract_path + path.removeprefix(EVERY_CONTRACT), value))
    if not edits:
        raise DoesNotFit("It has no such contract.")
    return edits


def _change_api(recipe: Recipe, revision: Revision) -> list[Edit]:
    edits = []
    for contract_path, contract in ApiTraits(**recipe["api"]).find_contracts(revision.record).items():
        path = contract_path
        if recipe["route"]:
            step = find_operation_step(contract, recipe["route"])
            if step is None:
                continue
            path += f".operations{step}"
        edits += [Edit(f"{path}.{field}", value) for field, value in recipe["values"]]
    if not edits:
        raise DoesNotFit("Its approved version no longer uses this.")
    return edits


def _add_environment(recipe: Recipe, revision: Revision) -> list[Edit]:
    environment = recipe["environment"]
    edits = []
    for path, contract in index_contracts(revision.record).items():
        if (contract.base_urls or contract.traits.is_http) and not contract.find_endpoint(environment):
            traits = ApiTraits.of(contract)
            api = " ".join([traits.provider, *sorted(traits.urls or traits.names)])
            edits.append(Edit(f"{path}.base_urls[{environment}].url", ASKED, api, traits.provider))
    if not edits:
        raise DoesNotFit("It needs no further URL.")
    return edits


def _fix_finding(recipe: Recipe, revision: Revision) -> list[Edit]:
    paths: list[str] = []
    for finding in revisions.list_findings(revision):
        if finding.code == recipe["code"]:
            paths += [finding.path, *finding.further_paths]
    if not paths:
        raise DoesNotFit("It no longer has this finding.")
    for path in paths:
        try:
            content = pointers.resolve(revision.record, path)
        except KeyError:
            continue
        if isinstance(content, Part | tuple):
            raise DoesNotFit("The finding is not about one value. Fix one record, and apply that change to the others.")
    return [Edit(path, ASKED) for path in dict.fromkeys(paths)]


_BUILDERS: dict[str, Callable[[Recipe, Revision], list[Edit]]] = {
    "values": _set_values,
    "api": _change_api,
    "environment": _add_environment,
    "finding": _fix_finding,
}
