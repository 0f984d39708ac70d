"""The picture of how long calls take, with lines for the signed timeout, the new one, and the service's own.

`CountedCalls` are a contract's calls in one environment, in buckets by their duration. Its `mixed` buckets don't tell
successes from failures. TOTAL, ATTEMPT and READ are the three timeouts of a policy.
"""

import math
from dataclasses import dataclass, replace
from itertools import pairwise

from registry.design.phrases import format_count, join_words
from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract
from registry.design.record.durations import format_ms
from registry.models.monitoring.days import BUCKET_LIMITS
from registry.review.real_calls import pair_contracts
from registry.review.traffic import Traffic
from registry.telemetry.counted_calls import CountedCalls, add_buckets
from registry.telemetry.differences import TIMEOUTS
from registry.telemetry.summary import Buckets
from registry.telemetry.timeout_proposals import ATTEMPT, READ, TOTAL, Proposal, Setting, get_timeout_ms, list_proposals
from registry.telemetry.wording import format_count_range

BAR_HEIGHT, MIN_BAR_HEIGHT, TEXT_HEIGHT = 80, 3, 16
MIN_COLUMNS, MAX_COLUMNS = 4, len(BUCKET_LIMITS)
Limits = tuple[float, float]


@dataclass(frozen=True, slots=True, kw_only=True)
class Bar:
    """Horizontal positions are percentages, so that text keeps its size on any screen. Heights are pixels."""

    title: str
    tick: str
    calls: int
    failed: int
    x: float
    width: float
    height: int
    failed_height: int

    @property
    def middle(self) -> float:
        return round(self.x + self.width / 2, 2)

    @property
    def top(self) -> int:
        return self.height + self.failed_height


@dataclass(frozen=True, slots=True)
class Line:
    kind: str
    label: str
    x: float
    top: int


@dataclass(frozen=True, slots=True)
class Row:
    counted: CountedCalls
    slowest: str
    timeout: str
    lost: str
    """How many of the successful calls the timeout would have ended."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Picture:
    contract: str
    counted: CountedCalls
    """The calls that are drawn. The rows have those of all environments."""
    timeout_name: str
    is_changed: bool
    bars: list[Bar]
    lines: list[Line]
    rows: list[Row]
    remarks: list[str]
    proposals: tuple[Proposal, ...] = ()

    @property
    def baseline(self) -> int:
        return BAR_HEIGHT + TEXT_HEIGHT * (len(self.lines) + 2)

    @property
    def has_timeouts(self) -> bool:
        return any(row.timeout for row in self.rows)

    @property
    def needs_attention(self) -> bool:
        """Whether an author has a timeout to choose, or has just chosen one."""
        return self.is_changed or bool(self.proposals) or not self.has_timeouts


def draw_all(
    traffic: Traffic,
    signed: DesignRecord | None,
    record: DesignRecord,
    *,
    environment: str = "",
    proposes: bool = False,
) -> list[Picture]:
    """Return a picture for each contract with calls, of `environment` or else of the one closest to production."""
    pictures = []
    for before, after in pair_contracts(signed, record) if traffic.parts else ():
        if measured := traffic.list_environments(before.name, after.name):
            picture = _draw(before, after, measured, environment)
            if picture.is_changed:
                measured_slugs = {counted.environment for counted in measured}
                if names := [name for slug, name in traffic.environment_names.items() if slug not in measured_slugs]:
                    picture.remarks.append(f"Not measured: {join_words(names)}.")
            if proposes and None in (get_timeout_ms(after.policy, TOTAL), get_timeout_ms(after.policy, ATTEMPT)):
                picture = replace(
                    picture, proposals=tuple(list_proposals(after.policy, measured, traffic.environment_names))
                )
            pictures.append(picture)
    return pictures


def _draw(before: Contract, after: Contract, measured: list[CountedCalls], environment: str) -> Picture:
    def list_values(contract: Contract, setting: Setting) -> list[int | None]:
        return [get_timeout_ms(contract.policy.for_environment(own.environment), setting) for own in measured]

    changed = [
        setting for setting in (TOTAL, ATTEMPT, READ) if list_values(before, setting) != list_values(after, setting)
    ]
    stated = [setting for setting in (TOTAL, ATTEMPT, READ) if any(list_values(after, setting))]
    counted = min(measured, key=lambda own: own.environment != environment)
    # The shortest timeout ends a call first.
    policy = after.policy.for_environment(counted.environment)
    setting = min(changed or stated or [TOTAL], key=lambda setting: get_timeout_ms(policy, setting) or math.inf)
    signed_ms, new_ms = (list_values(contract, setting)[measured.index(counted)] for contract in (before, after))
    marks = [("signed", "Signed timeout", signed_ms), ("own", "Timeout in the code", counted.own_timeout_ms)]
    if new_ms != signed_ms:
        marks.insert(0, ("new", "New timeout", new_ms))
    timeouts = sorted((timeout_ms, kind, label) for kind, label, timeout_ms in marks if timeout_ms)
    calls = add_buckets([counted.successes, counted.mixed if counted.mixed_calls else {}])
    columns = _choose_columns([*calls, *counted.failed], [timeout_ms for timeout_ms, *_ in timeouts])
    rows, remarks = [], []
    for own, timeout_ms in zip(measured, list_values(after, setting), strict=True):
        rows.append(_build_row(own, timeout_ms, setting, applies_to_all=not after.policy.operations))
        doubts = own.list_doubts(timeout_ms or 0)
        if own.cancelled:
            doubts.append(f"The service cancelled {format_count(own.cancelled, 'more call')}.")
        remarks += [f"{own.environment_name}: {doubt}" for doubt in doubts]
    return Picture(
        contract=after.name or "",
        counted=counted,
        timeout_name=TIMEOUTS[setting],
        is_changed=bool(changed),
        bars=_build_bars(columns, calls, counted.failed) if calls or counted.failed else [],
        lines=_build_lines(columns, timeouts),
        rows=rows,
        remarks=remarks,
    )


def _choose_columns(used: list[Limits], timeouts_ms: list[int]) -> list[Limits]:
    """Return adjoining ranges that hold all calls and timeouts. No range splits a bucket, whose inside is unknown."""
    edges = set().union(*used, *BUCKET_LIMITS)
    edges = {edge for edge in edges if not any(low < edge < high for low, high in used)}
    columns = list(pairwise(sorted(edges)))
    durations = [*(high for _, high in used), *timeouts_ms]
    needed = [index for index, (low, high) in enumerate(columns) if any(low < ms <= high for ms in durations)] or [0]
    first = max(min(needed[0], len(columns) - MIN_COLUMNS), 0)
    columns = columns[first : max(needed[-1] + 2, first + MIN_COLUMNS)]
    # If the ranges are too many, each `step` of them become one.
    step = math.ceil(len(columns) / MAX_COLUMNS)
    return [(columns[start][0], columns[: start + step][-1][1]) for start in range(0, len(columns), step)]


def _build_bars(columns: list[Limits], calls: Buckets, failed: Buckets) -> list[Bar]:
    counts = [(_count_within(calls, limits), _count_within(failed, limits)) for limits in columns]
    most = max(map(sum, counts))

    def scale(count: int) -> int:
        return count and max(round(BAR_HEIGHT * count / most), MIN_BAR_HEIGHT)

    bars = []
    for index, ((low, high), (call_count, failed_count)) in enumerate(zip(columns, counts, strict=True)):
        tick = format_ms(round(low))
        bar = Bar(
            title=f"Above {tick}" if high == math.inf else f"{tick} to {format_ms(round(high))}",
            tick=tick,
            calls=call_count,
            failed=failed_count,
            x=round(100 * index / len(columns), 2),
            width=round(100 / len(columns) - 0.4, 2),
            height=scale(call_count),
            failed_height=scale(failed_count),
        )
        bars.append(bar)
    return bars


def _count_within(buckets: Buckets, limits: Limits) -> int:
    calls = sum(calls for (_, high), calls in buckets.items() if limits[0] < high <= limits[1])
    return max(round(calls), 1) if calls else 0


def _build_lines(columns: list[Limits], timeouts: list[tuple[int, str, str]]) -> list[Line]:
    """Return a vertical line for each timeout.

    A label points to the middle. The outer lines are the taller ones, so that no line crosses a label.
    """
    lines = []
    for timeout_ms, kind, label in timeouts:
        index = next(index for index, (_, high) in enumerate(columns) if timeout_ms <= high)
        low, high = columns[index]
        # The position within the column, from 0 to 1. The last column has no upper limit.
        inside = 1 - low / timeout_ms if high == math.inf else (timeout_ms - low) / (high - low)
        lines.append(
            Line(kind, f"{label}: {format_ms(timeout_ms)}", round(100 * (index + inside) / len(columns), 2), 0)
        )
    lines.sort(key=lambda line: abs(line.x - 50))
    return [replace(line, top=BAR_HEIGHT + TEXT_HEIGHT * (number + 3)) for number, line in enumerate(lines)]


def _build_row(counted: CountedCalls, timeout_ms: int | None, setting: Setting, *, applies_to_all: bool) -> Row:
    slowest = "Not known"
    if 0 < counted.slowest_ms < math.inf:
        slowest = format_ms(math.ceil(counted.slowest_ms))
        if counted.slowest_ms != counted.slowest_success_ms or any(
            counted.slowest_ms in limits for limits in counted.successes
        ):
            slowest = f"up to {slowest}"
    if not timeout_ms:
        return Row(counted, slowest, "", "")
    fewest, most = counted.count_lost(timeout_ms, is_whole_call=setting == TOTAL, applies_to_all=applies_to_all)
    if setting != READ and counted.may_stop_at_headers:
        lost = f"at least {fewest:,}" if fewest else "Not known"
    elif fewest == counted.successful_calls > 1:
        lost = f"all {fewest:,}"
    else:
        lost = format_count_range(fewest, most) if most else ""
    return Row(counted, slowest, format_ms(timeout_ms), lost)
