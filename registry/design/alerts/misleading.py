"""Whether a route without a list is proven to get the alerts that its words name."""

from collections.abc import Sequence
from dataclasses import dataclass

from ..record.monitoring import AlertRoute
from .conditions import Meaning, read_condition
from .listing import Alert, name_alerts
from .routes import select_alerts


@dataclass(frozen=True, slots=True)
class Mismatch:
    """How the alerts that a route gets, `selected`, differ from those that its words name, `meaning`."""

    selected: tuple[Alert, ...]
    meaning: Meaning | None
    """None if the words aren't understood."""

    @property
    def surplus(self) -> list[Alert]:
        return [alert for alert in self.selected if self.meaning and alert not in self.meaning.alerts]

    @property
    def missing(self) -> list[Alert]:
        return [alert for alert in self.meaning.alerts if alert not in self.selected] if self.meaning else []

    @property
    def only_adds_budget(self) -> bool:
        """Whether the route gets what it names, and otherwise only the alerts of the error budget."""
        if self.meaning is None or self.meaning.misquoted or self.missing:
            return False
        return all(alert.is_about_budget for alert in self.surplus)

    def describe(self) -> str:
        if self.meaning is None:
            return f"The registry doesn't understand all these words. The route gets {name_alerts(self.selected)}."
        if not self.meaning.alerts:
            return f"This condition matches no alert. The route gets {name_alerts(self.selected)}."
        sentences = []
        if self.meaning.misquoted:
            sentences.append(f"Numbers in a route are ignored. The alert is “{self.meaning.misquoted.label}”.")
        if self.surplus:
            sentences.append(f"The route also gets {name_alerts(self.surplus)}.")
        if self.missing:
            sentences.append(f"The route doesn't get {name_alerts(self.missing)}.")
        return " ".join(sentences)


def find_mismatch(route: AlertRoute, alerts: Sequence[Alert], slug: str) -> Mismatch | None:
    """Return how a route misleads, or None.

    A route without a channel sends nothing yet, and one without words claims nothing.
    """
    if route.alerts or not route.condition or not route.channel:
        return None
    mismatch = Mismatch(select_alerts(route, alerts, slug), read_condition(route.condition, alerts))
    if mismatch.meaning is None or mismatch.meaning.misquoted or mismatch.surplus or mismatch.missing:
        return mismatch
    return None
