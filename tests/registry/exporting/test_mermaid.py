"""Diagrams as Mermaid text, checked with Mermaid's own parser."""

import pytest
import yaml

from registry.design.record import DesignRecord, documents
from registry.exporting.mermaid import Mermaid
from registry.exporting.saga import write_saga_mermaid
from registry.exporting.topology import write_topology_mermaid
from server.places import PROJECT
from tests import tools
from tests.registry.exporting.diagram_examples import NAMES, collect_examples
from tests.strategies import records

pytestmark = pytest.mark.long("formats")

DEMO = PROJECT / "registry" / "demo" / "integrations"


def list_problems(texts: dict[str, str]) -> dict[str, str]:
    return {texts[name]: parsed.problem for name, parsed in tools.parse_mermaid(texts).items() if parsed.problem}


def draw_diagrams(record: DesignRecord) -> list[str]:
    return [text for text in (write_topology_mermaid(record), write_saga_mermaid(record)) if text]


def test_every_demo_record_is_accepted() -> None:
    texts: dict[str, str] = {}
    for path in sorted(DEMO.glob("*.yaml")):
        record = documents.parse(yaml.safe_load(path.read_text())["document"])
        texts |= {f"{path.stem} {place}": text for place, text in enumerate(draw_diagrams(record))}
    assert len(texts) > 11
    assert list_problems(texts) == {}


def test_any_record_is_accepted() -> None:
    texts = [text for record in collect_examples(records()) for text in draw_diagrams(record)]
    assert list_problems({str(place): text for place, text in enumerate(texts)}) == {}


def test_hostile_names_are_parsed_unchanged() -> None:
    names = ["end", "%%{init: {}}%%", "style a:b #x;", "1. x", "a\nb", *collect_examples(NAMES)]
    charts, sequences = {}, {}
    for place, name in enumerate(names):
        words = Mermaid.escape_text(name)
        charts[str(place)] = f'flowchart LR\n    S["{words}"]\n    A["{words}"] -->|"{words}"| B["b"]\n    end'
        charts[str(place)] = charts[str(place)].replace("    S[", "    subgraph S[", 1)
        sequences[str(place)] = f"sequenceDiagram\n    participant O as {words}\n    O->>O: {words}"
    for texts, times in ((charts, 3), (sequences, 2)):
        read = tools.parse_mermaid(texts)
        assert {texts[key]: parsed.problem for key, parsed in read.items() if parsed.problem} == {}
        lost = {
            name: read[str(place)].texts
            for place, name in enumerate(names)
            if times != _count_occurrences(name, read, place)
        }
        assert lost == {}


def _count_occurrences(name: str, read: dict[str, tools.MermaidResult], place: int) -> int:
    """Return how often Mermaid read this name. Line breaks count as spaces, as in the diagram."""
    expected = " ".join(name.split())
    return sum(" ".join(text.split()) == expected for text in read[str(place)].texts)
