"""Rules for the source that no linter has. The judge is its syntax tree."""

import ast
import re
from graphlib import TopologicalSorter

import pytest

from server.places import PROJECT
from tests.source_modules import iter_modules

pytestmark = pytest.mark.quick
SENTENCE = re.compile(r"[A-Za-z][a-z']+,? [a-z']{2,}")
LABEL = re.compile(r"[A-Z][a-z]{2,}")
TEMPLATE_DECISION = r"""\{% (?:el)?if [^%]*(?:==|!=) ["'](?:[A-Z][a-z]|[a-z]+ [a-z]{4})"""
READS_FOREIGN_TEXT = (
    "registry/importers/junit.py",
    # Documents and notes that people wrote.
    "registry/importers/",
    "registry/design/rules/standard_rows.py",
    "registry/design/rules/interfaces/topics.py",
    # Errors of other programs and libraries that have no code.
    "console/accounts/openid_connect.py",
    "registry/dead_letters/brokers/nats.py",
    "registry/dead_letters/brokers/redis_streams.py",
    "registry/dead_letters/failure_headers/",
    "registry/delivery/feed.py",
    "registry/design/compatibility/graphql.py",
    "registry/monitoring/promql.py",
)
NOT_SHOWN = {"laid out", "Bad"}
"""A member of a Literal type, and a heading in the docstring of a rule."""


def list_sentence_names(tree):
    return {
        ast.unparse(node.targets[0])
        for node in tree.body
        if isinstance(node, ast.Assign) and isinstance(node.value, ast.Constant) and is_sentence(node.value.value)
    }


def is_sentence(text):
    return isinstance(text, str) and text not in NOT_SHOWN and bool(SENTENCE.search(text))


def list_searched(node):
    """Return what a node looks for inside a text or in the database."""
    match node:
        case ast.Compare(left, [ast.In() | ast.NotIn()]):
            return [left]
        case ast.Call(ast.Attribute(attr="startswith" | "endswith"), arguments):
            return arguments
        case ast.Call(ast.Attribute(attr="filter" | "exclude") | ast.Name("Q"), _, keywords):
            return [keyword.value for keyword in keywords]
    return []


def flatten(operands):
    return [element for operand in operands for element in getattr(operand, "elts", [operand])]


def find_decisions(tree, sentence_names, *, has_labels=False):
    """Return where a sentence is searched for, or compared with a copy of itself.

    A constant may be compared as a whole, because rewording it changes both sides.
    """
    decisions = []
    for node in ast.walk(tree):
        searched = flatten(list_searched(node))
        compared = flatten([node.left, *node.comparators]) if isinstance(node, ast.Compare) else []
        texts = [operand.value for operand in searched + compared if isinstance(operand, ast.Constant)]
        labels = {text for text in texts if has_labels and isinstance(text, str) and LABEL.fullmatch(text)} - NOT_SHOWN
        names = {operand.id for operand in searched if isinstance(operand, ast.Name)}
        if labels or names & sentence_names or any(map(is_sentence, texts)):
            decisions.append(ast.unparse(node))
    return decisions


@pytest.mark.parametrize(
    "source",
    ["job.trouble.startswith((WAITING, OTHER))", "Q(note=WAITING)", "title == 'Unknown cause'", "action in ('Sign',)"],
)
def test_a_decision_by_a_sentence_is_recognized(source):
    assert find_decisions(ast.parse(source), {"WAITING"}, has_labels=True)


@pytest.mark.long("authoring")
def test_no_sentence_decides_a_state_in_python():
    trees = dict(iter_modules("registry", "console", "api"))
    names_by_module = {
        path.removesuffix(".py").replace("/", "."): list_sentence_names(tree) for path, tree in trees.items()
    }
    decisions = {}
    for path, tree in trees.items():
        names = list_sentence_names(tree)
        for node in tree.body:
            if isinstance(node, ast.ImportFrom):
                names |= {alias.name for alias in node.names} & names_by_module.get(node.module or "", set())
        if not path.startswith(READS_FOREIGN_TEXT):
            decisions[path] = find_decisions(
                tree, names, has_labels=path.startswith(("console/", "registry/document/"))
            )

    assert {path: places for path, places in decisions.items() if places} == {}


@pytest.mark.parametrize(
    ("files", "decision"),
    [
        ("templates/**/*.html", TEMPLATE_DECISION),
        ("registry/document/templates/**/*.html", TEMPLATE_DECISION),
        (
            "static/js/**/*.js",
            r"""(?:textContent|innerText|message)(?:\??\.\w+\(\))*(?: [=!]== |\.(?:includes|startsWith)\()["'`]\w""",
        ),
    ],
)
def test_no_sentence_decides_a_state_in_a_page(files, decision):
    assert [path for path in PROJECT.glob(files) if re.search(decision, path.read_text())] == []


def find_idle_assertions(tree):
    """Return the assertions about a count that is at least 0, or about something that is always true."""
    idle = []
    for node in ast.walk(tree):
        if isinstance(node, ast.Assert):
            for claim in getattr(node.test, "values", [node.test]):
                if isinstance(claim, ast.Constant | ast.GeneratorExp) or ast.unparse(claim).endswith(">= 0"):
                    idle.append(ast.unparse(node))
    return idle


@pytest.mark.long("authoring")
def test_no_assertion_is_always_true():
    assert len(find_idle_assertions(ast.parse("assert count >= 0; assert a or 'b'; assert (a for a in b)"))) == 3
    for path, tree in iter_modules("tests", "sdk/python/tests"):
        assert find_idle_assertions(tree) == [], path


def list_imports(path, tree):
    """Return the full names that a module imports, also inside functions and for the type checker."""
    package = path.split("/")[:-1]
    names = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            names |= {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom):
            base = package[: len(package) + 1 - node.level] if node.level else []
            names |= {".".join(filter(None, [*base, node.module, alias.name])) for alias in node.names}
    return names


def test_migrations_import_nothing_of_the_product():
    imports = {name for path, tree in iter_modules("registry/migrations") for name in list_imports(path, tree)}

    assert "django.db.migrations" in imports
    assert {name for name in imports if re.match(r"(registry(?!\.migrations)|console|api|server)\b", name)} == set()


def test_the_python_sdk_has_no_import_circle():
    imports = {}
    for full_path, tree in iter_modules("sdk/python/src"):
        path = full_path.removeprefix("sdk/python/src/")
        imports[path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")] = list_imports(path, tree)
    graph = {
        module: {name if name in imports else name.rpartition(".")[0] for name in names} & imports.keys()
        for module, names in imports.items()
    }

    order = list(TopologicalSorter(graph).static_order())

    assert "integration_registry.integration" in graph["integration_registry.registry"]
    assert order.index("integration_registry.integration") < order.index("integration_registry.registry")


@pytest.mark.long("authoring")
def test_only_monitoring_names_the_tables_of_calls():
    models = "ProcessTotal|Traffic(Minute|Day|Total|Snapshot)|Observed(Pair|Day|Reading)|Measurement|HealthPoint"
    models += "|VersionMinute"
    table = re.compile(rf"\b({models}|registry_({models.lower()})|traffic_totals)\b")
    outsiders = set()
    for folder in ("registry", "console", "api", "server"):
        for path in (PROJECT / folder).rglob("*.py"):
            module = path.relative_to(PROJECT)
            if {"monitoring", "migrations"}.isdisjoint(module.parts) and table.search(path.read_text()):
                outsiders.add(module.as_posix())

    lists_of_all_tables = {"models/__init__", "access/scoping/tables", "catalog/dependents"}
    # The front stores reports without Django's models.
    writers = {"delivery/report_store", "delivery/totals", "delivery/version_totals"}
    assert outsiders == {f"registry/{name}.py" for name in lists_of_all_tables | writers}


@pytest.mark.long("authoring")
def test_no_test_file_is_imported():
    imported = []
    for folder in ("tests", "bench", "sdk/python/tests"):
        for path, tree in iter_modules(folder):
            imported += [(path, name) for name in list_imports(path, tree) if ".test_" in f".{name}"]
    assert imported == []


def test_one_function_makes_tls_contexts():
    makers = []
    for folder in ("registry", "console", "api", "server"):
        for path in (PROJECT / folder).rglob("*.py"):
            if "create_default_context" in path.read_text():
                makers.append(path.relative_to(PROJECT).as_posix())
    assert makers == ["registry/support/tls.py"]
