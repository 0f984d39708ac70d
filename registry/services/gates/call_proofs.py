"""What the calls of one environment say about a version: it works, it fails, or it is not proven."""

from dataclasses import dataclass, replace
from datetime import timedelta

from django.utils import timezone

from registry.models import CallResult, Environment, LivePeriod, Revision
from registry.services.gates.checks import Check
from registry.telemetry.current import Doubt, Reading

TROUBLE_LASTS = timedelta(hours=2)
"""How long the target's last failure stops a version that is not proven."""
CALL_AGAIN = "Fix the cause, and make calls that work."


@dataclass(frozen=True, slots=True)
class Calls:
    """All that is known about an integration's calls in one environment."""

    environment: Environment
    readings: list[Reading]
    results: list[CallResult]
    """The oldest first."""

    def check_version(self, revision: Revision, period: LivePeriod | None) -> Check | None:
        """A version works if each of its contracts that is called here has worked with it. None if none is measured.

        `period` is the last time that it was live here.
        """
        names = {contract.name for contract in revision.record.contracts}
        called = sorted({result.contract for result in self.results if result.contract in names})
        watched = sorted(own.contract for own in self.readings if own.contract in names and own.doubt != Doubt.SAMPLED)
        if not called and not watched:
            return None
        if period is None:
            return Check(
                "observed_errors",
                "not_checked",
                f"{revision.version} was never live in {self.environment.name}.",
                applies=False,
            )
        texts, unproven = [], []
        for name in called or watched:
            result = self._find_deciding(name, revision, period)
            if result is None:
                unproven.append(self._explain_unproven(name, revision))
            elif result.works:
                texts.append(self._describe(result))
            else:
                text = self._describe(result)
                if result.found_at < period.started_at:
                    text += f" They haven't worked with {revision.version} since."
                return Check("observed_errors", "failed", text, CALL_AGAIN)
        if unproven:
            return Check("observed_errors", "not_checked", " ".join(unproven))
        return Check("observed_errors", "passed", " ".join(texts))

    def check_last_failures(self) -> list[Check]:
        """Return the recent failures of any version, unless calls have worked since."""
        last_by_contract = {result.contract: result for result in self.results if result.works is not None}
        failures = []
        for result in last_by_contract.values():
            if not result.works and result.found_at > timezone.now() - TROUBLE_LASTS:
                fix = "Fix that, or show that this version works."
                failures.append(Check("observed_errors", "failed", self._describe(result), fix))
        return failures

    def _find_deciding(self, contract: str, revision: Revision, period: LivePeriod) -> CallResult | None:
        """Return the result that the version answers for."""
        own, others = [], []
        for result in self.results:
            if result.contract == contract and result.works is not None:
                if result.revision_number == revision.number:
                    own.append(result)
                elif period.ended_at is None or result.found_at < period.ended_at:
                    others.append(result)
        if not own:
            return others[-1] if others and not others[-1].works else None
        last = own[-1]
        unassigned = [result for result in others if not result.revision_number]
        if unassigned and not unassigned[-1].works and unassigned[-1].found_at > max(last.found_at, period.started_at):
            last = unassigned[-1]
        if not last.works and period.ended_at and any(result.has_worked for result in own):
            return None  # It may have been an outage, and a replaced version can't show that any more.
        return last

    def _explain_unproven(self, contract: str, revision: Revision) -> str:
        for result in reversed(self.results):
            if (result.contract, result.revision_number, result.works) == (contract, revision.number, None):
                return f"{self._describe(result)} Too few calls succeed to say that they work."
        return f"No calls of {contract} in {self.environment.name} show that {revision.version} works."

    def _describe(self, result: CallResult) -> str:
        text = replace(Reading.parse(result.reading), contract=result.contract).describe_in(self.environment.name)
        has_others = any(other.contract != result.contract for other in self.results)
        return f"{result.contract}, {text}" if has_others else text
