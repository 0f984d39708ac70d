"""What the rules across integrations have in common: the landscape they look at, and how they are registered."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import Self

from ...phrases import join_words
from ...record.base import Part
from ...record.findings import Severity
from ..base import RULES, Rule, add, extract_help
from .chains import Chain, Network
from .facts import EVERYWHERE, Call, Event, Fact, Facts, Topic

MAX_NAMED = 3


class Landscape:
    """The calls, topics and events of some or all integrations, from one revision of each."""

    def __init__(
        self, calls: Iterable[Call], topics: Iterable[Topic], events: Iterable[Event], *, is_complete: bool = True
    ) -> None:
        self.is_complete = is_complete
        """Whether it has every integration that matters. If not, numbers are reported as lower bounds."""
        sync_calls = [call for call in calls if call.is_call]
        environments = sorted({name for call in sync_calls for name in call.environments})
        # The first has the values that apply everywhere. One follows for each environment with values of its own.
        self.networks = [Network(sync_calls, name) for name in (EVERYWHERE, *environments)]
        self.topics: dict[str, list[Topic]] = defaultdict(list)
        self.events: dict[str, list[Event]] = defaultdict(list)
        for topic in topics:
            self.topics[topic.name].append(topic)
        for event in events:
            self.events[event.type].append(event)

    @classmethod
    def from_facts(cls, all_facts: Iterable[Facts], *, is_complete: bool = True) -> Self:
        records = list(all_facts)
        return cls(
            (call for facts in records for call in facts.calls),
            (topic for facts in records for topic in facts.topics),
            (event for facts in records for event in facts.events),
            is_complete=is_complete,
        )


@dataclass(frozen=True, slots=True)
class Remark:
    """The result of a rule for one record, with all facts that it involves."""

    path: str
    message: str
    fix: str
    about: tuple[Fact, ...]
    subject: str
    """Of several remarks on one subject, only the one that involves the most facts is reported."""
    severity: Severity | None = None
    cause: str = ""
    """The system, topic or event that remarks with one cause share, if it isn't the subject."""


CrossCheck = Callable[[Landscape, Facts], Iterator[Remark]]
CROSS_RULES: list[Rule] = []
"""The rules across integrations. They are also in `RULES`."""
MIRRORS: set[str] = set()
"""The codes of rules that repeat the finding of another rule for the other side."""


def cross_rule(
    code: str, severity: Severity, title: str, *, on: type[Part], mirrors: bool = False
) -> Callable[[CrossCheck], CrossCheck]:
    """Make a function a rule across integrations. Its docstring is the rule's help page."""

    def register(check: CrossCheck) -> CrossCheck:
        add(Rule(code, severity, title, extract_help(check), on.__name__, check))
        CROSS_RULES.append(RULES[code])
        if mirrors:
            MIRRORS.add(code)
        return check

    return register


def format_route(calls: Chain) -> str:
    """The systems a chain visits: `shop → orders → ledger`."""
    return " → ".join((calls[0].consumer, *(call.provider for call in calls)))


def format_owners(facts: Iterable[Fact]) -> str:
    """The integrations that the facts belong to: `orders-to-stock, vans-to-app and 4 others`."""
    slugs = list(dict.fromkeys(fact.owner.slug for fact in facts))
    rest = len(slugs) - MAX_NAMED
    if rest <= 0:
        return join_words(slugs)
    return join_words([*slugs[:MAX_NAMED], f"{rest} {'other' if rest == 1 else 'others'}"])
