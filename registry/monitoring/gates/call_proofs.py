"""What the calls of one environment say about a version: it works, it fails, or it is not proven.

A result's `works` is None if its calls prove nothing. Its `revision_number` is 0 for calls of no version, such as those
under an override.
"""

from dataclasses import dataclass, replace
from datetime import timedelta

from django.utils import timezone

from registry.models import CallResult, Environment, LivePeriod, Revision
from registry.monitoring.gates.checks import Check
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

    def check_version(self, revision: Revision, period: LivePeriod | None, replaced: Revision | None) -> Check | None:
        """A version works if each contract has worked with it that is called here, or whose URL here is new.

        `period` is the last time that it was live here, and `replaced` is the target's version. Returns None if no
        calls are measured.
        """
        names = {contract.name for contract in revision.record.contracts}
        called = {result.contract for result in self.results if result.contract in names}
        watched = {own.contract for own in self.readings if own.contract in names and own.doubt != Doubt.SAMPLED}
        if not called and not watched:
            return None
        if period is None:
            return Check(
                "observed_errors",
                "not_checked",
                f"{revision.version} was never live in {self.environment.name}.",
                applies=False,
            )
        new_urls = self._list_urls(revision) - self._list_urls(replaced)
        moved = {name for name, _ in new_urls}
        texts, unproven = [], []
        for name in sorted((called or watched) | moved):
            result = self._find_deciding(name, revision, period)
            if result is None:
                unproven.append(f"No calls of {name} in {self.environment.name} show that {revision.version} works.")
            elif result.works is None:
                unproven.append(f"{self._describe(result)} Too few calls succeed to say that they work.")
            elif result.works and name in moved and not result.has_called_url:
                unproven.append(f"No call of {name} in {self.environment.name} went to its new URL.")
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

    def check_last_failures(self, served: Revision | None) -> list[Check]:
        """Return the recent failures of any version, unless calls have worked since."""
        last_by_contract = {result.contract: result for result in self.results if _is_telling(result)}
        failures = []
        for result in last_by_contract.values():
            if result.works is False and result.found_at > timezone.now() - TROUBLE_LASTS:
                text = self._describe(result)
                if served and result.revision_number not in (0, served.number):
                    text += " That version has been replaced."
                failures.append(Check("observed_errors", "failed", text, "Fix that, or show that this version works."))
        return failures

    def _list_urls(self, revision: Revision | None) -> set[tuple[str, object]]:
        contracts = revision.record.contracts if revision else ()
        slug = self.environment.slug
        return {(str(contract.name), contract.find_endpoint(slug)) for contract in contracts if contract.traits.is_call}

    def _find_deciding(self, contract: str, revision: Revision, period: LivePeriod) -> CallResult | None:
        """Return the result that the version answers for."""
        own, others = [], []
        for result in self.results:
            if result.contract == contract and result.revision_number == revision.number:
                own.append(result)
            elif result.contract == contract and _is_telling(result):
                if period.ended_at is None or result.found_at < period.ended_at:
                    others.append(result)
        failure = _find_failure(own, others, period)
        if failure and period.ended_at and any(result.has_worked for result in own):
            return None  # It may have been an outage, and a replaced version can't show that any more.
        return failure or (own[-1] if own else None)

    def _describe(self, result: CallResult) -> str:
        text = replace(Reading.parse(result.reading), contract=result.contract).describe_in(self.environment.name)
        has_others = any(other.contract != result.contract for other in self.results)
        return f"{result.contract}, {text}" if has_others else text


def _is_telling(result: CallResult) -> bool:
    """Whether its calls fail, or have worked at some time."""
    return result.works is False or result.has_worked


def _find_failure(own: list[CallResult], others: list[CallResult], period: LivePeriod) -> CallResult | None:
    """Return the failure that counts against a version. `own` are its results, and `others` the rest.

    A version inherits the last result until its own calls tell. After that, only calls of no version count too.
    """
    candidates = list(filter(_is_telling, own))
    if not candidates:
        candidates = others
    elif unassigned := [result for result in others if not result.revision_number]:
        last = unassigned[-1]
        if last.works is False and last.found_at > max(candidates[-1].found_at, period.started_at):
            return last
    return candidates[-1] if candidates and candidates[-1].works is False else None
