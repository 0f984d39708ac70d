"""The rows of an integration's signed alerts: whether each would arrive, and where."""

from dataclasses import dataclass

from registry.design.alerts.routes import format_receivers
from registry.monitoring.alerting.states import AlertState
from registry.monitoring.alerting.verdicts import LOADED, State


@dataclass(frozen=True, slots=True)
class SignedAlertRow:
    state: AlertState
    can_be_tested: bool

    @property
    def title(self) -> str:
        if self.state.variant.is_rolled_out:
            return f"{self.state.alert.label} (rollout of {self.state.variant.subject.version})"
        return self.state.alert.label

    @property
    def word(self) -> str:
        if self.state.rule.is_not_connected:
            return "Not set up"
        return self.state.verdict.state.capitalize()

    @property
    def mark(self) -> str:
        verdict = self.state.verdict
        if self.state.routing.muting:
            return "attention"
        if verdict == LOADED:
            return "met" if self.state.confirmed_receivers else "unset"
        if self.state.rule.is_not_connected:
            return "unset"
        if verdict.state == State.NOT_KNOWN:
            return "unknown"
        if not verdict.was_set_up:
            return "unset"
        return "unknown" if verdict.state == State.NO_INPUT else "attention"

    @property
    def note(self) -> str:
        if self.state.routing.muting:
            return self.state.routing.muting
        if self.state.input.reason:
            return self.state.input.reason.removesuffix(".")
        return "" if self.state.verdict == LOADED else self.word.lower()

    @property
    def receivers(self) -> str:
        signed, confirmed = self.state.signed_receivers, self.state.confirmed_receivers
        if not confirmed:
            return f"Signed for {format_receivers(signed)}"
        if set(signed) == set(confirmed):
            return f"Goes to {format_receivers(confirmed)}"
        return f"Goes to {format_receivers(confirmed)} · signed for {format_receivers(signed)}"
