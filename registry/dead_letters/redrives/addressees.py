"""The consumer group for which a message is redriven. Other groups may get it too, but don't decide its result.

The registry's SDKs write their group into the headers of a dead letter. The redriven message names it in FOR_GROUP. If
one message is sent for several groups, FOR_GROUPS lists them. An attempt stores a hash of the group, or "" if that is
unknown. A *report* is a consumer's call that says that it has processed the message.
"""

import hashlib
import json
from collections.abc import Sequence
from dataclasses import dataclass, replace

from django.db.models import Q

from registry.dead_letters.brokers import Headers
from registry.dead_letters.failure_headers import sdks
from registry.dead_letters.failure_headers.base import HeaderFields, clean_text
from registry.models import RedriveAttempt

FOR_GROUP = "x-registry-for-group"
FOR_GROUPS = "x-registry-for-groups"


@dataclass(frozen=True, slots=True)
class Addressee:
    """What an SDK wrote about itself into a dead letter. Empty for the dead letters of other consumers."""

    group: str = ""
    topic: str = ""
    queue: str = ""
    reports_group: bool = False
    """Whether the consumer names its group in its reports."""
    headers: Headers = ()
    """What the redriven message tells its consumers."""

    @property
    def group_hash(self) -> str:
        return _hash_group(self.group) if self.group else ""


def parse(failure_headers: Headers) -> Addressee:
    """Read the addressee from the headers of a dead letter."""
    fields = HeaderFields(failure_headers)
    group = fields.get_text(sdks.GROUP)
    if not group:
        return Addressee()
    headers: Headers = ((FOR_GROUP, fields.get_value(sdks.GROUP)),)
    if sdks.ROUTING_KEY in fields.names:
        # On its way to one queue, a message can't always keep its own key.
        headers += ((sdks.ROUTING_KEY, fields.get_value(sdks.ROUTING_KEY)),)
    topic, queue = fields.get_text(sdks.TOPIC), fields.get_text(sdks.QUEUE)
    return Addressee(group, topic, queue, sdks.REPORTS_GROUP in fields.names, headers)


def combine(addressees: Sequence[Addressee]) -> Addressee:
    """Return the addressee of one message that is sent for all of these."""
    named = [addressee for addressee in addressees if addressee.group] or addressees
    groups = sorted({addressee.group for addressee in named})
    if len(groups) == 1:
        return named[0]
    return replace(named[0], headers=(*named[0].headers, (FOR_GROUPS, json.dumps(groups))))


def bind_to_group(attempt: RedriveAttempt, group: str) -> None:
    """Let only a report that names this group settle the attempt, because its message is sent for several groups.

    If `group` is "", no report matches, and only the broker's receipt can show the result.
    """
    attempt.group_hash = _hash_group(group)
    attempt.needs_named_report = True


def is_for_group(attempt: RedriveAttempt, group: str) -> bool:
    """Whether the attempt was made for this group, or for no particular one."""
    return attempt.group_hash in ("", _hash_group(group))


def build_report_condition(group: str) -> Q:
    """Select the attempts that a report of this group settles. `group` is empty if the report names none."""
    if group:
        return Q(group_hash__in=("", _hash_group(group)))
    return Q(needs_named_report=False)


def build_group_condition(groups: Sequence[str]) -> Q:
    """Select the attempts that were made for one of these groups."""
    return Q(group_hash__in=[_hash_group(group) for group in groups])


def is_other_group(failed: Addressee, attempt: RedriveAttempt) -> bool:
    """Whether a second failure is known to come from another group than the one that the attempt was made for."""
    return bool(failed.group_hash and attempt.group_hash) and failed.group_hash != attempt.group_hash


def _hash_group(group: str) -> str:
    return hashlib.sha256(clean_text(group).encode()).hexdigest()[:32]
