"""Draws the topology of an integration from its record, as SVG for web pages and as Mermaid text for other tools."""

import itertools
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace

from registry.design.phrases import format_count, keep_first
from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract
from registry.design.record.durations import format_seconds

from .flow import (
    SIDES,
    Call,
    Channel,
    Flow,
    Link,
    Service,
    Side,
    build_flow,
    bundle_channels,
    describe_flow,
    summarize_breaker,
    summarize_retry,
)
from .grid import LABEL, LINE, MARGIN, TITLE, TRACK, ZONE_PAD, Box, Column, Edge, Grid, Node, Point, Shape
from .mermaid import write_flowchart
from .svg_text import Text, render_rect, render_svg

ZONES = {
    "consumer": ("consumer", "consumer breaker", "consumer retry"),
    "integration": ("middle",),
    "provider": ("provider retry", "provider breaker", "provider", "store"),
}
LIMITS = {"consumer": (116.0, 180.0), "provider": (116.0, 180.0), "middle": (120.0, 260.0), "store": (84.0, 140.0)}
"""The least and the greatest width of each column."""
MIN_GAP, MAX_GAP = 38.0, 180.0
SHAPES: dict[str, Shape] = {"gateway": "box", "exchange": "queue", "files": "files"}
DEAD_LETTER_HEIGHT = 46.0
WIDTHS = ((1_300.0, " is-very-wide"), (1_120.0, " is-wide"), (864.0, ""), (0.0, " is-small"))
"""Minimum widths of a diagram with their CSS classes, which limit how far it shrinks with the page."""
ALERT_HEIGHT = 34.0
ALERT_GAP = 34.0
MAX_TITLE_WIDTH = 260.0


@dataclass(frozen=True, slots=True)
class LiveState:
    """What is known about the running system. It replaces the details of breakers and dead-letter queues."""

    breakers: Mapping[str, tuple[int, int]]
    """By contract, the number of instances whose breaker is open, and the number of all that report."""
    dead_letters: Mapping[str, int]
    """The number of waiting messages in each queue."""
    failures: Mapping[str, str] = field(default_factory=dict)
    """The figure to show for each contract that is broken now."""
    stopped_retries: Collection[str] = ()
    """The contracts whose retries an override has stopped."""


NO_LIVE_STATE = LiveState({}, {})


def render_topology_svg(
    record: DesignRecord,
    live_state: LiveState = NO_LIVE_STATE,
    system_names: Mapping[str, str] | None = None,
    team_names: Mapping[str, str] | None = None,
) -> str:
    """Return the diagram as SVG. Its colors come from the classes in diagrams.css."""
    flow = build_flow(record, system_names, team_names)
    if live_state is not NO_LIVE_STATE:
        # Beside live values, a designed alert would be taken for one that arrives.
        flow = replace(flow, alert=None)
    return _Drawing(flow, live_state).svg()


def write_topology_mermaid(record: DesignRecord, system_names: Mapping[str, str] | None = None) -> str:
    """Return the diagram as a Mermaid flowchart in the template's format."""
    return "\n".join(write_flowchart(build_flow(record, system_names))) + "\n"


@dataclass(frozen=True, slots=True)
class _Strand:
    """The boxes of one row from left to right, with the labels in the gap between the zones."""

    row: int
    keys: tuple[str, ...]
    rightward: bool
    above: tuple[str, ...] = ()
    below: str = ""
    css: str = ""
    failure: str = ""


class _Drawing:
    """Builds one diagram: first the rows, then the positions, then the lines."""

    def __init__(self, flow: Flow, live_state: LiveState) -> None:
        self.live_state = live_state
        self.description = describe_flow(flow)
        self.flow = bundle_channels(flow, live_state.dead_letters)
        names = [name for zone in ZONES.values() for name in zone]
        columns = {name: Column(*LIMITS.get(name, (104.0, 150.0)), spans=name in SIDES) for name in names}
        self.grid = Grid(columns, ZONES)
        self.strands: list[_Strand] = []
        self.failing: dict[str, list[str]] = {}
        """By dead-letter queue, the keys of the channels that feed it."""
        self.alerting: list[tuple[str, Contract]] = []
        """The key of each breaker's box, with its contract."""
        self.neighbors: list[Call] = []
        """The calls between two systems on the same side."""
        self.label_svgs: list[str] = []
        self.bend_counts: Counter[float] = Counter()
        self._place_calls()
        self._place_channels()
        self._place_idle()
        if flow.store and flow.store_users:
            columns["store"].place(Node("store", "is-store", flow.store, shape="store"), 0)
        titles = {zone: self._build_zone_title(zone).width for zone in ZONES}
        self.grid.lay_out(self._compute_gap_widths(), titles)
        self.boxes = self.grid.boxes
        self._stretch_store()
        self.alert = self._build_alert_box()

    # Rows

    def _place_calls(self) -> None:
        above: tuple[object, str] = (None, "")
        for call in self.flow.calls:
            row = self.grid.add_row()
            if call.caller.side == call.callee.side:
                self._place_neighbors(call, row)
                continue
            policies = self._place_policy(call.contract, call.caller.side, row)
            middle: tuple[str, ...] = ()
            if call.through:
                key = above[1] if above[0] == call.through else f"{call.through.kind} {row}"
                shape = SHAPES[call.through.kind]
                node = Node(key, f"is-{call.through.kind}", call.through.title, call.through.details, shape)
                self._place("middle", node, row)
                middle = (key,)
                above = (call.through, key)
            self._place_service(call.caller, row)
            self._place_service(call.callee, row)
            self._add_call_strand(call, row, policies, middle)

    def _place_neighbors(self, call: Call, row: int) -> None:
        """Place two systems on the same side that call each other one below the other."""
        self._place_service(call.caller, row)
        if call.caller != call.callee:
            self._place_service(call.callee, self.grid.add_row())
            self.neighbors.append(call)

    def _add_call_strand(self, call: Call, row: int, policies: tuple[str, ...], middle: tuple[str, ...]) -> None:
        forward = call.caller.side == "consumer"
        near = (call.caller.key, *policies)
        far = call.callee.key
        keys = (*near, *middle, far) if forward else (far, *middle, *reversed(near))
        if call.contract.protocol == "file" and middle:
            caller_keys, callee_keys = (*near, *middle), (*middle, far)
            if not forward:
                caller_keys, callee_keys = caller_keys[::-1], callee_keys[::-1]
            if call.is_upload:
                self.strands.append(_Strand(row, caller_keys, forward, (call.name,), "upload", "is-call"))
                self.strands.append(_Strand(row, callee_keys, forward, (), "read", "is-message"))
                return
            if not call.is_handed_over:
                self.strands.append(_Strand(row, caller_keys, forward, (call.name,), "connect", "is-call"))
                self.strands.append(_Strand(row, callee_keys, not forward, ("direction not stated",), "", "is-message"))
                return
            self.strands.append(_Strand(row, caller_keys, forward, (call.name,), "fetch", "is-call"))
            self.strands.append(_Strand(row, callee_keys, not forward, (), "write", "is-message"))
            return
        message = call.contract.protocol == "amqp"
        css = "is-message" if message else "is-call"
        failure = self.live_state.failures.get(call.contract.name or "", "")
        self.strands.append(_Strand(row, keys, forward != message, (call.name,), call.protocol, css, failure))

    def _place(self, column: str, node: Node, row: int) -> str:
        self.grid.columns[column].place(node, row)
        return node.key

    def _place_service(self, service: Service, row: int) -> None:
        facts = (service.detail,) if service.detail else ()
        self._place(service.side, Node(service.key, f"is-{service.kind}", service.title, facts), row)

    def _place_policy(self, contract: Contract, side: Side, row: int) -> tuple[str, ...]:
        """Place the circuit breaker and the retry handler of a contract on the caller's side."""
        keys = []
        if facts := summarize_breaker(contract.policy.circuit_breaker):
            node = Node(f"breaker {row}", "is-breaker", "Circuit breaker", tuple(facts))
            open_count, total = self.live_state.breakers.get(contract.name or "", (0, 0))
            if open_count:
                node = replace(node, css="is-breaker is-failing", details=(f"open in {open_count:,} of {total:,}",))
            elif total:
                node = replace(
                    node, css="is-breaker is-healthy", details=("closed in", format_count(total, "instance"))
                )
            keys.append(self._place(f"{side} breaker", node, row))
            self.alerting.append((node.key, contract))
        facts = summarize_retry(contract.policy.retry)
        if contract.name in self.live_state.stopped_retries:
            facts = ["no retries", "(override)"]
        if facts:
            node = Node(f"retry {row}", "is-retry", "Retry handler", tuple(facts))
            keys.append(self._place(f"{side} retry", node, row))
        return tuple(keys)

    def _place_channels(self) -> None:
        for index, channel in enumerate(self.flow.channels):
            sides = {side: channel.list_links(side) for side in SIDES}
            rows = [self.grid.add_row() for _ in range(max(1, *(len(links) for links in sides.values())))]
            key = f"channel {rows[0]}"
            node = Node(key, f"is-{channel.kind}", channel.name, channel.details, "queue")
            if channel.kind == "webhook":
                node = replace(node, css="is-gateway", shape="box")
            for row in rows:
                self._place("middle", node, row)
            for side, links in sides.items():
                start = (len(rows) - len(links)) // 2
                for row, link in zip(rows[start:], links, strict=False):
                    self._add_link_strand(link, side, row, key)
            if channel.dead_letter:
                self._place_dead_letter(channel.dead_letter, key, self.flow.channels[index + 1 :])

    def _add_link_strand(self, link: Link, side: Side, row: int, key: str) -> None:
        self._place_service(link.service, row)
        policies = self._place_policy(link.contract, side, row) if link.contract else ()
        chain = (link.service.key, *policies, key)
        is_left = side == "consumer"
        word = "publish" if link.publishes else "consume"
        above = link.lines if len(link.lines) < 3 else tuple(keep_first(link.lines, 1, "and {} more"))
        keys = chain if is_left else tuple(reversed(chain))
        self.strands.append(_Strand(row, keys, is_left == link.publishes, above, word, "is-message"))

    def _place_dead_letter(self, name: str, key: str, later: tuple[Channel, ...]) -> None:
        failing = self.failing.setdefault(name, [])
        failing.append(key)
        if not any(channel.dead_letter == name for channel in later):
            row = self.grid.add_row(DEAD_LETTER_HEIGHT)
            node = Node(f"dead {name}", "is-dead-letter", name, ("dead letters",), "queue")
            if (count := self.live_state.dead_letters.get(name)) is not None:
                css = "is-dead-letter is-failing" if count else "is-dead-letter is-healthy"
                node = replace(node, css=css, details=(f"{count:,} waiting",))
            self._place("middle", node, row)

    def _place_idle(self) -> None:
        """Place parties without contracts and topics where there is room."""
        for service in self.flow.services:
            column = self.grid.columns[service.side]
            if service.key not in column.nodes:
                free = [row for row in range(len(self.grid.heights)) if not column.is_occupied(row)]
                self._place_service(service, free[0] if free else self.grid.add_row())

    # Places

    def _compute_gap_widths(self) -> list[float]:
        used = self._list_used_zones()
        widths = [MIN_GAP] * len(used)
        for strand in self.strands:
            gap = self._find_gap(strand)
            if gap is not None:
                widest = max((label.width for label in self._build_labels(strand)), default=0.0)
                widths[gap] = min(max(widths[gap], widest + 16), MAX_GAP)
        return widths

    def _list_used_zones(self) -> list[str]:
        return [zone for zone, names in ZONES.items() if any(self.grid.columns[name].nodes for name in names)]

    def _find_zone(self, key: str) -> str:
        return next(
            zone for zone, names in ZONES.items() if any(key in self.grid.columns[name].nodes for name in names)
        )

    def _find_gap(self, strand: _Strand) -> int | None:
        """Return the index of the gap between zones that contains the row's labels."""
        zones = [self._find_zone(key) for key in strand.keys]
        crossed = [(a, b) for a, b in itertools.pairwise(zones) if a != b]
        if not crossed:
            return None
        calls_back = not strand.rightward and strand.css == "is-call"
        used = self._list_used_zones()
        return used.index(crossed[-1][1]) - 1 if calls_back else used.index(crossed[0][0])

    def _build_labels(self, strand: _Strand) -> list[Text]:
        """Return the labels: above the line what is sent, and below it how, with the names of services that are not in
        this row.
        """
        lines = [Text(line, "topo-label", LABEL, bold=strand.css == "is-call") for line in strand.above]
        if strand.failure:
            return [*lines, Text(strand.failure, "topo-label is-failing", LABEL, bold=True)]
        below = " · ".join(filter(None, (strand.below, *self._iter_far_ends(strand))))
        return [*lines, *([Text(below, "topo-label is-quiet", LABEL)] if below else [])]

    def _iter_far_ends(self, strand: _Strand) -> Iterator[str]:
        """Yield the services at the ends of the row whose boxes do not reach it. Their lines join other lines."""
        for side, key in itertools.product(SIDES, (strand.keys[0], strand.keys[-1])):
            column = self.grid.columns[side]
            if key in column.nodes:
                first, last = column.run(key)
                if not first <= strand.row <= last:
                    yield column.nodes[key].title

    def _build_zone_title(self, zone: str) -> Text:
        if zone == "integration":
            kinds = {channel.kind for channel in self.flow.channels}
            kinds.update(call.through.kind for call in self.flow.calls if call.through)
            title = "Delivery" if kinds <= {"webhook", "files"} else "Integration layer"
            return Text(title, "topo-zone-name", TITLE - 1, bold=True)
        systems = [service for service in self.flow.services if service.side == zone and service.kind == "service"]
        rest = f" · {self.flow.system_names.get(systems[0].key, systems[0].key)}" if len(systems) == 1 else "s"
        named_title = Text(zone.capitalize() + rest, "topo-zone-name", TITLE - 1, bold=True)
        if named_title.width > MAX_TITLE_WIDTH:
            # The system's box has its name too.
            return replace(named_title, text=zone.capitalize())
        return named_title

    def _stretch_store(self) -> None:
        """Make the data store tall enough for straight lines from all services that write to it."""
        store = self.boxes.get("store")
        if store:
            heights = [self.boxes[service.key].center[1] for service in self.flow.store_users]
            top, bottom = min(heights) - 31, max(heights) + 31
            self.boxes["store"] = Box(store.node, store.x, top, store.width, bottom - top)

    def _build_alert_box(self) -> Box | None:
        zones = self.grid.zone_bounds
        if not self.flow.alert or not zones:
            return None
        left, right = zones.get("integration") or next(iter(zones.values()))
        node = Node("alert", "is-alert", self.flow.alert, shape="pill")
        width = max(
            min(node.preferred_width, 220.0), 150.0, right - left - 2 * TRACK if "integration" in zones else 0.0
        )
        x = max(MARGIN, (left + right - width) / 2)
        return Box(node, x, self.grid.bottom + ALERT_GAP, width, ALERT_HEIGHT)

    # Lines

    def svg(self) -> str:
        buses = [
            *self._render_neighbor_edges(),
            *self._render_failed_edges(),
            *self._render_alert_edges(),
            *self._render_store_edges(),
        ]
        lines = [svg for strand in self.strands for svg in self._render_strand(strand)]
        boxes = [box.svg() for box in self.boxes.values()] + ([self.alert.svg()] if self.alert else [])
        right = max([self.grid.right, *([self.alert.right] if self.alert else [])])
        width = right + MARGIN
        height = (self.alert.bottom if self.alert else self.grid.bottom) + MARGIN
        body = "".join([*self._render_zones(), *buses, *lines, *boxes, *self.label_svgs])
        css = next(f"topo{name}" for min_width, name in WIDTHS if width > min_width)
        return render_svg(css, (width, height), "Topology of the integration", self.description, body)

    def _render_zones(self) -> Iterator[str]:
        for zone, (left, right) in self.grid.zone_bounds.items():
            width, height = right - left, self.grid.bottom - MARGIN
            title = self._build_zone_title(zone).render_at(left + 14, MARGIN + 22, width - 28, "start")
            frame = render_rect("topo-frame", left, MARGIN, width, height, radius=12)
            yield f'<g class="topo-zone is-{zone}">{frame}{title}</g>'

    def _render_strand(self, strand: _Strand) -> Iterator[str]:
        y = self.grid.get_middle(strand.row)
        css = f"{strand.css} is-failing" if strand.failure else strand.css
        for left_key, right_key in zip(strand.keys, strand.keys[1:], strict=False):
            points = self._route_line(self.boxes[left_key], self.boxes[right_key], y)
            yield Edge(tuple(points if strand.rightward else reversed(points)), css).svg()
        gap = self._find_gap(strand)
        if gap is not None:
            self._add_labels(strand, gap, y)

    def _route_line(self, left_box: Box, right_box: Box, y: float) -> list[Point]:
        """Return the line between two boxes at height `y`, with a corner if a box does not reach that height."""
        start, end = [(left_box.right, y)], [(right_box.x, y)]
        if not left_box.y < y < left_box.bottom:
            port = self._get_port(left_box, y)
            x = left_box.right + self._claim_track(left_box.right)
            start = [(left_box.right, port), (x, port), (x, y)]
        if not right_box.y < y < right_box.bottom:
            port = self._get_port(right_box, y)
            x = right_box.x - self._claim_track(right_box.x)
            end = [(x, y), (x, port), (right_box.x, port)]
        return [*start, *end]

    def _claim_track(self, x: float) -> float:
        """Return where a line turns next to a box. Each further line turns a little farther away."""
        self.bend_counts[x] += 1
        return min(2 + TRACK * self.bend_counts[x], 20.0)

    def _get_port(self, box: Box, y: float) -> float:
        """Return the height at which a line from `y` meets a box that doesn't reach that far."""
        return box.bottom - 12 if y > box.bottom else box.y + 12

    def _add_labels(self, strand: _Strand, gap: int, y: float) -> None:
        zones = list(self.grid.zone_bounds.values())
        left, right = zones[gap][1], zones[gap + 1][0]
        x = (left + right) / 2
        room = right - left - 8
        labels = self._build_labels(strand)
        above = labels[: len(strand.above)]
        self.label_svgs += [
            label.render_at(x, y - 7 - (len(above) - 1 - i) * (LINE - 1), room) for i, label in enumerate(above)
        ]
        self.label_svgs += [label.render_at(x, y + 15, room) for label in labels[len(above) :]]

    def _render_failed_edges(self) -> Iterator[str]:
        for name, channels in self.failing.items():
            dead_letter_box = self.boxes[f"dead {name}"]
            *others, last = (self.boxes[key] for key in channels)
            x = dead_letter_box.center[0]
            yield Edge(((x, last.bottom), (x, dead_letter_box.y)), "is-failed").svg()
            label = Text("failed", "topo-label is-quiet", LABEL)
            self.label_svgs.append(label.render_at(x + 8, (last.bottom + dead_letter_box.y) / 2 + 3, anchor="start"))
            for box in others:
                side = box.x - ZONE_PAD / 2
                corners = ((box.x, box.bottom - 10), (side, box.bottom - 10), (side, dead_letter_box.center[1]))
                yield Edge((*corners, (dead_letter_box.x, dead_letter_box.center[1])), "is-failed").svg()

    def _render_alert_edges(self) -> Iterator[str]:
        if not self.alert:
            return
        sources = self.flow.alert_sources
        dead_letter_boxes = [self.boxes[f"dead {name}"] for name in self.failing if sources.dead_letters]
        breakers = [(self.boxes[key], contract) for key, contract in self.alerting if sources.breakers]
        for dead_letter_box in dead_letter_boxes:
            yield self._build_dead_letter_edge(dead_letter_box).svg()
        for box, _ in breakers:
            yield self._build_breaker_edge(box).svg()
        self._add_breaker_label([entry for entry in breakers if entry[1].policy.circuit_breaker.alert_after_seconds])

    def _build_dead_letter_edge(self, dead_letter_box: Box) -> Edge:
        assert self.alert
        x, y = dead_letter_box.center
        if all(
            box.y <= dead_letter_box.y for key, box in self.boxes.items() if key in self.grid.columns["middle"].nodes
        ):
            return Edge(((x, dead_letter_box.bottom), (x, self.alert.y)), "is-alert")
        side = dead_letter_box.right + ZONE_PAD / 2 - 2
        return Edge(((dead_letter_box.right, y), (side, y), (side, self.alert.y)), "is-alert")

    def _build_breaker_edge(self, breaker: Box) -> Edge:
        """Return the line from a circuit breaker to the alert system, down the channel next to the breaker."""
        assert self.alert
        left_side = self._find_zone(breaker.node.key) == "consumer"
        x = breaker.center[0]
        turn = breaker.bottom + 12
        bus = breaker.right + 12 if left_side else breaker.x - 12
        down = ((x, breaker.bottom), (x, turn), (bus, turn))
        if self.alert.x + 8 < bus < self.alert.right - 8:
            return Edge((*down, (bus, self.alert.y)), "is-alert")
        end = self.alert.x if bus < self.alert.x else self.alert.right
        y = self.alert.center[1]
        return Edge((*down, (bus, y), (end, y)), "is-alert")

    def _add_breaker_label(self, timed: list[tuple[Box, Contract]]) -> None:
        assert self.alert
        waits = {contract.policy.circuit_breaker.alert_after_seconds for _, contract in timed}
        left_boxes = [box for box, _ in timed if box.right < self.alert.x - 20]
        if left_boxes:
            label = f"open for {format_seconds(waits.pop() or 0)}" if len(waits) == 1 else "open too long"
            text = Text(label, "topo-label is-quiet", LABEL)
            self.label_svgs.append(text.render_at(self.alert.x - 14, self.alert.center[1] - 6, anchor="end"))

    def _render_neighbor_edges(self) -> Iterator[str]:
        for call in self.neighbors:
            start, end = self.boxes[call.caller.key], self.boxes[call.callee.key]
            port, arrival = self._get_port(start, end.center[1]), self._get_port(end, start.center[1])
            x = max(start.right, end.right) + self._claim_track(start.right)
            css = "is-call is-failing" if call.contract.name in self.live_state.failures else "is-call"
            yield Edge(((start.right, port), (x, port), (x, arrival), (end.right, arrival)), css).svg()
            label = Text(" · ".join(filter(None, (call.name, call.protocol))), "topo-label", LABEL)
            self.label_svgs.append(label.render_at(start.center[0], start.bottom + 17, start.width))

    def _render_store_edges(self) -> Iterator[str]:
        store = self.boxes.get("store")
        for service in self.flow.store_users if store else ():
            box = self.boxes[service.key]
            y = box.center[1]
            assert store
            yield Edge(((box.right, y), (store.x, y)), "is-store").svg()
