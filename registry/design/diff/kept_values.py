"""The environments and operations that a changed setting doesn't reach, because they have a value of their own."""

from collections.abc import Iterator

from ..fields.specs import get_specs
from ..record import DesignRecord
from ..record.base import Part
from ..record.field_names import name_field
from ..record.policy import LIVE_PARTS, OPERATION_PARTS, Policy
from .matching import match


def list_kept_values(old: DesignRecord, new: DesignRecord) -> list[str]:
    sentences = []
    for new_index, old_index in sorted(match(old.contracts, new.contracts).items()):
        contract = new.contracts[new_index]
        prefix = f"{contract.name}: " if len(new.contracts) > 1 else ""
        sentences += [prefix + sentence for sentence in _compare(old.contracts[old_index].policy, contract.policy)]
    return sentences


def _compare(before: Policy, after: Policy) -> Iterator[str]:
    for part, part_type in LIVE_PARTS.items():
        old_parts, owners = dict(_list_owners(before, part)), _list_owners(after, part)
        for spec in get_specs(part_type):
            old_value, new_value = (getattr(getattr(policy, part), spec.name) for policy in (before, after))
            for owner, own_part in owners:
                own_value = getattr(own_part, spec.name)
                if old_value != new_value and own_value not in (None, (), new_value):
                    setting = name_field(f"{part}.{spec.name}").lower()
                    verb = "keeps" if getattr(old_parts.get(owner), spec.name, None) == own_value else "gets"
                    yield f"{owner} {verb} its own value ({setting}): {spec.format_value(own_value)}."


def _list_owners(policy: Policy, part: str) -> list[tuple[str, Part]]:
    owners = [(f"The environment {own.environment}", getattr(own, part)) for own in policy.environments]
    if part in OPERATION_PARTS:
        owners += [(f"The operation {own.operation}", getattr(own, part)) for own in policy.operations]
    return owners
