"""The contracts find what they are meant to find."""

import pytest
from grimp import ImportGraph

from tests.support.doors import NoCircles, check_door

README = "# Review\n\n## Entry modules\n| module | for |\n|---|---|\n| `reviews`, `plans.*` | not `threads` |\n"


def build_graph(*imports):
    graph = ImportGraph()
    graph.add_module("registry.review")
    for importer, imported in imports:
        graph.add_import(importer=importer, imported=f"registry.review.{imported}")
    return graph


@pytest.mark.parametrize(
    ("importer", "is_kept"),
    [
        ("registry.inbox.tasks", False),
        ("console.inbox.news", False),
        ("console.review.threads", True),
        ("registry.review.reviews", True),
        ("registry.tasks", True),
    ],
)
def test_only_a_feature_itself_passes_by_its_door(tmp_path, importer, is_kept):
    (tmp_path / "README.md").write_text(README)
    graph = build_graph(("api.audit", "reviews"), ("api.audit", "plans.notes"), (importer, "threads"))
    assert (check_door(graph, "registry.review", tmp_path / "README.md") == []) == is_kept


def test_an_unused_entry_and_a_missing_readme_are_faults(tmp_path):
    graph, readme = build_graph(("api.audit", "plans.notes")), tmp_path / "README.md"
    assert check_door(graph, "registry.review", readme) == [f"{readme} is missing."]
    readme.write_text(README)
    [fault] = check_door(graph, "registry.review", readme)
    assert "entry module reviews, which no other feature imports" in fault


def test_a_circle_is_named():
    contract = NoCircles("circles", {}, {})
    chain = [("registry.review.a", "b"), ("registry.review.b", "c")]
    assert contract.list_faults(build_graph(*chain)) == []
    [fault] = contract.list_faults(build_graph(*chain, ("registry.review.c", "a")))
    assert fault.count("is imported by") == 3
