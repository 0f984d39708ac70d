"""Service levels: whether what is promised for a month and for one outage fit together."""

from decimal import Decimal

from ...record.base import format_duration, to_seconds
from ...record.durations import format_seconds
from ...record.findings import Severity
from ...record.sla import ServiceLevels
from ..base import RuleResults, Scope, rule

MONTH = 30 * 86_400


@rule("rto-breaks-availability", Severity.HINT, "One outage exceeds the monthly downtime", on=ServiceLevels)
def check_rto_breaks_availability(scope: Scope[ServiceLevels]) -> RuleResults:
    """The availability limits the total downtime of a month, and the RTO limits a single outage. If one outage as long
    as the RTO uses more than the whole month's downtime, the two contradict each other.

    Example: 99.95 percent allows 21 minutes a month, the RTO is 4 hours. Better: RTO 15 minutes, or 99.4 percent.

    Shorten the RTO, or promise a lower availability.
    """
    rto = scope.part.rto
    share = scope.part.availability_percent
    if rto is None or share is None:
        return
    allowed_seconds = int(MONTH * (100 - Decimal(share)) / 100)
    if to_seconds(rto) > allowed_seconds:
        yield (
            "rto",
            f"The integration may be down for {format_duration(rto)} at a time, but {share} % allows "
            f"{format_seconds(allowed_seconds)} a month.",
            "Shorten the RTO, or promise a lower availability.",
        )
