"""A record as it would be served in each environment and for each operation that has values of its own."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from ..record import DesignRecord, pointers
from ..record.base import Part
from ..record.contracts import Contract
from ..record.policy import LIVE_PARTS, OPERATION_PARTS, OperationPolicy

Layers = tuple[tuple[str, Part], ...]
"""The parts that replace common values, the strongest first, each with its pointer below the policy."""


@dataclass(frozen=True, slots=True)
class PolicyVariant:
    """A copy of the record in which one contract has the policy of an environment, an operation or both."""

    label: str
    record: DesignRecord
    policy_pointer: str
    layers: Layers

    def locate(self, pointer: str) -> str:
        """Return the place in the written record from which the value at this pointer comes."""
        rest = pointer.removeprefix(f"{self.policy_pointer}.")
        part_name, _, field_name = rest.partition("[")[0].partition(".")
        if part_name not in LIVE_PARTS:
            return pointer
        for layer_pointer, layer in self.layers:
            if getattr(getattr(layer, part_name, None), field_name, None) not in (None, ()):
                return f"{self.policy_pointer}.{layer_pointer}.{rest}"
        return pointer


def list_variants(record: DesignRecord, environment_names: Mapping[str, str]) -> list[PolicyVariant]:
    variants = []
    for index, step in enumerate(pointers.list_item_steps(record.contracts)):
        for label, contract, layers in _vary(record.contracts[index], environment_names):
            contracts = (*record.contracts[:index], contract, *record.contracts[index + 1 :])
            varied = record.model_copy(update={"contracts": contracts})
            variants.append(PolicyVariant(label, varied, f"contracts{step}.policy", layers))
    return variants


def _vary(contract: Contract, environment_names: Mapping[str, str]) -> Iterator[tuple[str, Contract, Layers]]:
    policy = contract.policy
    operations = list(zip(pointers.list_item_steps(policy.operations), policy.operations, strict=True))
    for step, operation in operations:
        yield (
            f"For {operation.operation or 'an operation'}",
            _apply_operation(contract, operation),
            ((f"operations{step}", operation),),
        )
    for step, environment in zip(pointers.list_item_steps(policy.environments), policy.environments, strict=True):
        if not environment.environment:
            continue
        # Rules about the list of environments itself must still see it.
        own_policy = policy.for_environment(environment.environment).model_copy(
            update={"environments": policy.environments}
        )
        served = contract.model_copy(update={"policy": own_policy})
        layer = (f"environments{step}", environment)
        name = environment_names.get(environment.environment, environment.environment)
        yield f"In {name}", served, (layer,)
        for operation_step, operation in operations:
            label = f"For {operation.operation or 'an operation'} in {name}"
            yield label, _apply_operation(served, operation), ((f"operations{operation_step}", operation), layer)


def _apply_operation(contract: Contract, operation: OperationPolicy) -> Contract:
    """An operation shares the breaker and the limits of its contract."""
    own_policy = contract.policy.for_operation(operation)
    policy = contract.policy.model_copy(update={name: getattr(own_policy, name) for name in OPERATION_PARTS})
    if operation.idempotent is None:
        return contract.model_copy(update={"policy": policy})
    return contract.model_copy(update={"policy": policy, "idempotent": operation.idempotent})
