"""The links in the documentation work, and its references are complete."""

import re
from pathlib import Path

import pytest

from registry.audit.webhook_queue import OFFERED_KINDS
from server import references

PROJECT = Path(__file__).parents[2]
PACKAGE_PAGES = sorted(
    [*PROJECT.glob("registry/**/README.md"), PROJECT / "console/README.md", PROJECT / "api/README.md"]
)
PAGES = sorted(
    [
        *PACKAGE_PAGES,
        *PROJECT.glob("*.md"),
        *(PROJECT / "docs").rglob("*.md"),
        *(PROJECT / "sdk").glob("*/*.md"),
        *(PROJECT / "sdk" / "examples").glob("*/*.md"),
        PROJECT / "sdk" / "README.md",
        *(PROJECT / "bench").glob("*.md"),
    ]
)
GUIDES = [f"docs/development/{page.name}" for page in PAGES if page.parent.name == "development"]
LINK = re.compile(r"\]\((?!https?://|mailto:)([^)#\s]*)(?:#([^)\s]+))?\)")


def list_anchors(page: Path) -> set[str]:
    heads = re.findall(r"^#+ (.+)$", page.read_text(encoding="utf-8"), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", head.lower()).replace(" ", "-") for head in heads}


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(PROJECT)))
def test_relative_links_resolve(page: Path) -> None:
    for path, anchor in LINK.findall(re.sub(r"`!\[[^`]*`", "", page.read_text(encoding="utf-8"))):
        target = (page.parent / path).resolve() if path else page
        assert target.exists(), path
        assert not anchor or anchor in list_anchors(target), f"{path}#{anchor}"


@pytest.mark.parametrize("name", ["ARCHITECTURE.md", "CONTRIBUTING.md", *GUIDES])
def test_paths_in_the_guides_for_developers_exist(name: str) -> None:
    paths = re.findall(
        r"`((?:api|console|docs|registry|sdk|server|templates|tests)/[\w./-]*)`", (PROJECT / name).read_text()
    )
    assert paths and [path for path in paths if not (PROJECT / path).exists()] == []


@pytest.mark.parametrize("page", PACKAGE_PAGES, ids=lambda page: str(page.parent.relative_to(PROJECT)))
def test_a_package_is_linked_and_its_readme_names_what_exists(page: Path) -> None:
    outer_page = page.parents[1] / "README.md"
    if outer_page not in PACKAGE_PAGES:
        outer_page = PROJECT / "ARCHITECTURE.md"
    assert f"]({page.relative_to(outer_page.parent)})" in outer_page.read_text()
    text = page.read_text()
    folders = (page.parent, page.parents[1], PROJECT, PROJECT / "registry/models" / page.parent.name)
    for path in re.findall(r"`(\w[\w/]*(?:/\w*|\.py|\.yaml))`", text):
        assert any((folder / path).exists() for folder in folders), path
    steps = text.partition("\n## One path")[2]
    for module, function in re.findall(r"`([a-z_]+)\.(?!py`|yaml`)(\w+)`", steps):
        assert f"def {function}(" in (page.parent / f"{module}.py").read_text()


@pytest.mark.parametrize(
    ("example", "sources"), [("fastapi", "*.py"), ("nestjs", "src/*"), ("spring-boot", "src/**/*.java")]
)
def test_guide_of_an_example_service_quotes_its_code(example: str, sources: str) -> None:
    folder = PROJECT / "sdk" / "examples" / example
    code = "".join("".join(path.read_text().split()) for path in folder.glob(sources))
    quotes = re.findall(r"```(?:python|ts|java)\n(.*?)```", (folder / "README.md").read_text("utf-8"), re.DOTALL)
    assert quotes and [quote for quote in quotes if "".join(quote.split()) not in code] == []


def test_every_setting_is_in_the_reference_and_in_compose() -> None:
    for file, text in references.build_settings_files().items():
        assert (PROJECT / file).read_text(encoding="utf-8") == text, "run .venv/bin/python -m server.references"


def test_every_metric_is_in_the_reference() -> None:
    reference = (PROJECT / "docs/reference/metrics.md").read_text(encoding="utf-8")
    metric_names = {
        name
        for source in (*PROJECT.glob("api/monitoring/*.py"), PROJECT / "server/front/front_metrics.py")
        for name in re.findall(r'"(registry_[a-z_]+)"', source.read_text(encoding="utf-8"))
    }
    assert {name for name in metric_names if name not in reference} == set()


def test_every_event_of_a_webhook_is_in_the_reference() -> None:
    reference = (PROJECT / "docs/connect/notifications.md").read_text(encoding="utf-8")
    assert {kind: label for label, kind in re.findall(r"\| (.+) \| `registry\.(.+)` \|", reference)} == OFFERED_KINDS


def test_every_command_is_in_the_reference() -> None:
    reference = (PROJECT / "docs/reference/commands.md").read_text(encoding="utf-8")
    commands = {path.stem for path in (PROJECT / "registry/management/commands").glob("[!_]*.py")}
    assert {name for name in commands if f"`{name}" not in reference} == set()
