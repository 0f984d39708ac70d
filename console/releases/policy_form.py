"""The form with the values of one policy, which changes and overrides share.

A control is named after its part and field, such as `retry.max_retries`. The hidden field `was:` with that name has the
text that the page showed.
"""

from collections.abc import Iterator, Mapping
from copy import deepcopy
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple
from urllib.parse import urlencode

from django.http import Http404

from registry.delivery.overrides import FIELDS
from registry.design.fields.specs import Spec, get_specs
from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract
from registry.design.record.findings import Problem, Repair
from registry.design.record.operation_policies import narrow_to_operation
from registry.design.record.policy import LIVE_PARTS, OPERATION_PARTS, Retry
from registry.document.fields.quantity_fields import explain_problem
from registry.document.fields.text import format_for_control, parse_control
from registry.document.pictures import policy_picture
from registry.models import Environment
from registry.support.errors import Invalid

TEMPLATE = "console/releases/policy_form.html"
UNCHANGED = Problem("", "No value is different.", "Change one, or cancel.")
Params = Mapping[str, Any]


class Setting(NamedTuple):
    """A control, with the text that it began with, the served value, and the text in it."""

    spec: Spec
    name: str
    initial: str
    now: str
    text: str
    problem: Problem | None


@dataclass(frozen=True, slots=True)
class PolicyForm:
    """The policy of a contract or of one of its operations in an environment, and what was typed over it."""

    environment: Environment
    contracts: list[Contract]
    contract: Contract
    operation: str
    posted: Params
    preset: Params = field(default_factory=dict)
    """A patch that the form starts with. What it says about other policies is sent unchanged."""
    served: Contract | None = None
    """What the environment serves, if that may differ from the contract that the controls start with."""

    @classmethod
    def build(cls, record: DesignRecord, environment: Environment, query: Params, posted: Params) -> PolicyForm:
        contracts = [contract for contract in record.contracts if contract.name]
        name = query.get("contract", "")
        contract = next((contract for contract in contracts if name in ("", contract.name)), None)
        if contract is None:
            raise Http404("This integration has no such contract.")
        operation = query.get("operation", "")
        if operation and operation not in [policy.operation for policy in contract.policy.operations]:
            raise Http404("This operation has no policy of its own.")
        return cls(environment, contracts, contract, operation, posted)

    def parse_patch(self) -> dict[str, Any]:
        """Return a merge patch of the record with the values that were changed. An emptied value is removed."""
        parts: dict[str, dict[str, Any]] = {}
        for part, spec in self._iter_specs():
            typed = self._get_typed(f"{part}.{spec.name}")
            if typed is not None:
                is_cleared = spec.kind == "words" and typed.lower() == "none"
                parts.setdefault(part, {})[spec.name] = None if is_cleared else parse_control(spec, typed)
        if forced := self.posted.get("circuit_breaker.forced"):
            parts.setdefault("circuit_breaker", {})["forced"] = forced
        contracts = deepcopy(self.preset.get("contracts", {}))
        if not parts and not contracts:
            return {}
        own = contracts.setdefault(self.contract.name, {})
        if self.operation:
            own = own.setdefault("operations", {}).setdefault(self.operation, {})
        for part in FIELDS:
            own.pop(part, None)
        own |= parts
        return {"contracts": contracts}

    def start_from(self, patch: Params) -> PolicyForm:
        """Return the form as if the values of the patch had been typed."""
        own = patch.get("contracts", {}).get(self.contract.name, {})
        if self.operation:
            own = own.get("operations", {}).get(self.operation, {})
        policy = self._narrow(self.contract).policy
        texts = {}
        for part, spec in self._iter_specs():
            if spec.name in own.get(part, {}):
                texts[f"{part}.{spec.name}"] = format_for_control(spec, own[part][spec.name])
                texts[f"was:{part}.{spec.name}"] = format_for_control(spec, getattr(getattr(policy, part), spec.name))
        return replace(self, posted={**texts, **self.posted}, preset=patch)

    def require_patch(self) -> dict[str, Any]:
        if patch := self.parse_patch():
            return patch
        raise Invalid([UNCHANGED])

    def find_contract(self, record: DesignRecord) -> Contract | None:
        """Return the form's contract in another version."""
        return next((contract for contract in record.contracts if contract.name == self.contract.name), None)

    def find_retry(self, contract: Contract) -> Retry:
        """Return the retries that the controls stand for."""
        return self._narrow(contract).policy.retry

    def format_values(self, contract: Contract) -> dict[str, str]:
        """Return what the controls would show for the contract of another version."""
        policy = self._narrow(contract).policy
        return {
            f"{part}.{spec.name}": format_for_control(spec, getattr(getattr(policy, part), spec.name))
            for part, spec in self._iter_specs()
        }

    def draw(self, changed: DesignRecord | None, label: str) -> policy_picture.Picture | None:
        """Draw the policy as it is served and, if that looks different, as it is in the changed record."""
        before = after = self._narrow(self.served or self.contract)
        for contract in changed.contracts if changed else ():
            if contract.name == self.contract.name:
                after = self._narrow(contract)
        return policy_picture.draw_change(before, after, ("Now", label)) or policy_picture.draw(before)

    def build_context(self, problems: list[Problem], other_controls: tuple[str, ...]) -> dict[str, Any]:
        """Return the controls by part of the policy, and the problems that no control shows."""
        problems_by_control = {self._get_control_name(problem): problem for problem in problems}
        initial_texts = self.format_values(self.contract)
        served_texts = self.format_values(self.served or self.contract)
        groups: dict[str, list[Setting]] = {}
        for part, spec in self._iter_specs():
            name = f"{part}.{spec.name}"
            initial = initial_texts[name]
            typed = self._get_typed(name)
            problem = problems_by_control.pop(name, None)
            if problem:
                # The messages of rules are sentences, and a field adds the full stop.
                problem = replace(problem, message=problem.message.rstrip("."))
            if problem and spec.quantity and typed and _has_unread_text(spec, typed):
                problem = explain_problem(spec.quantity, typed, problem)
            setting = Setting(spec, name, initial, served_texts[name], initial if typed is None else typed, problem)
            groups.setdefault(LIVE_PARTS[part].TITLE, []).append(setting)
        return {
            "policy_form": self,
            "groups": [
                (
                    title,
                    settings,
                    any(setting.problem or not setting.initial == setting.text == setting.now for setting in settings),
                )
                for title, settings in groups.items()
            ],
            "control_problems": {name: problems_by_control.pop(name, None) for name in other_controls},
            "other_problems": list(problems_by_control.values()),
            "is_refused": bool(problems),
        }

    def encode_repair(self, repair: Repair | None) -> str:
        """Return a repair as a query of controls and their texts, or "" if this form can't make it."""
        if repair is None:
            return ""
        specs = {f"{part}.{spec.name}": spec for part, spec in self._iter_specs()}
        plain_values = {self._get_control_name(Problem(pointer, "")): plain for pointer, plain in repair.values}
        if not plain_values.keys() <= specs.keys():
            return ""
        return urlencode({name: format_for_control(specs[name], plain) for name, plain in plain_values.items()})

    def find_followed_timeout(self, changed: DesignRecord) -> int | None:
        """Return the attempt timeout of the changed record, if it has followed the read timeout."""
        contract = next(contract for contract in changed.contracts if contract.name == self.contract.name)
        before, after = (self._narrow(side).policy.retry.attempt_timeout_ms for side in (self.contract, contract))
        return after if before != after and self._get_typed("retry.attempt_timeout_ms") is None else None

    def _iter_specs(self) -> Iterator[tuple[str, Spec]]:
        for part in dict.fromkeys(("timeouts", *(OPERATION_PARTS if self.operation else FIELDS))):
            yield from ((part, spec) for spec in get_specs(LIVE_PARTS[part]) if spec.name in FIELDS[part])

    def _get_typed(self, name: str) -> str | None:
        """Return a control's text if it differs from what the page showed, so that a stale form undoes nothing."""
        typed: str = self.posted.get(name, "").strip()
        return typed if name in self.posted and typed != self.posted.get(f"was:{name}", "") else None

    def _narrow(self, contract: Contract) -> Contract:
        """Return the contract with the policy that applies in the form's environment, and to its operation."""
        contract = contract.model_copy(update={"policy": contract.policy.for_environment(self.environment.slug)})
        for operation_policy in contract.policy.operations:
            if operation_policy.operation == self.operation:
                return narrow_to_operation(contract, operation_policy)
        return contract

    def _get_control_name(self, problem: Problem) -> str:
        """`contracts[x].policy.retry.delays_ms[0]` becomes `retry.delays_ms`. Paths of other policies stay."""
        own = f"operations[{self.operation}]." if self.operation else f"environments[{self.environment.slug}]."
        name = problem.path.removeprefix(f"contracts[{self.contract.name}].policy.").removeprefix(own)
        return name.partition("[")[0] if name.partition(".")[0] in FIELDS else problem.path


def _has_unread_text(spec: Spec, typed: str) -> bool:
    """Whether text is left after parsing. A number that a rule refuses keeps the rule's message."""
    parsed = parse_control(spec, typed)
    entries = parsed if isinstance(parsed, list) else [parsed]
    return any(isinstance(entry, str) for entry in entries)
