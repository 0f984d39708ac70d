"""Only the table of protocols groups them, so that a new row can't be forgotten somewhere."""

import ast
import re
from collections.abc import Iterator
from typing import get_args

import pytest

from registry.design.record.protocols import PROTOCOLS, Protocol
from server.places import PROJECT

PACKAGES = ("registry", "console", "api", "templates")
OTHER_LISTS = {
    "registry/design/record/protocols.py": "the table",
    "registry/design/skeletons/__init__.py": "the contracts of a new record",
    "console/authoring/new_integration.py": "kinds of records",
    "registry/importing/matching.py": "words in the names of systems",
}
_COMPARISON = re.compile(r"""protocol [!=]= ["'](\w+)["']""")


def iter_groups(source: str) -> Iterator[int]:
    """Yield each line that lists several protocols, or adds one to a list."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Tuple | ast.List | ast.Set):
            members = node.elts
        elif isinstance(node, ast.Call):
            members = node.args
        elif isinstance(node, ast.MatchOr):
            members = [pattern.value for pattern in node.patterns if isinstance(pattern, ast.MatchValue)]
        else:
            continue
        names = {member.value for member in members if isinstance(member, ast.Constant)} & PROTOCOLS.keys()
        extends_list = names and re.fullmatch(r"\*[A-Z_]+", ast.unparse(members[0]))
        if len(names) > 1 or extends_list:
            yield node.lineno


def list_sources(pattern: str) -> dict[str, str]:
    paths = [path for package in PACKAGES for path in (PROJECT / package).rglob(pattern)]
    return {str(path.relative_to(PROJECT)): path.read_text() for path in paths if "migrations" not in path.parts}


def test_each_protocol_has_a_row():
    assert tuple(PROTOCOLS) == get_args(Protocol)


@pytest.mark.parametrize("source", ['p in ("rest", "soap")', '(*HTTP, "grpc")', 'only("amqp", "file")'])
def test_a_group_is_recognized(source):
    assert list(iter_groups(source)) == [1]


@pytest.mark.long("authoring")
def test_no_module_groups_protocols():
    groups = {}
    for path, source in list_sources("*.py").items():
        if any(f'"{name}"' in source for name in PROTOCOLS) and (lines := list(iter_groups(source))):
            groups[path] = lines
    assert {path: lines for path, lines in groups.items() if path not in OTHER_LISTS} == {}
    assert OTHER_LISTS.keys() <= groups.keys()


def test_no_template_groups_protocols():
    conditions = []
    for path, source in list_sources("*.html").items():
        conditions += [(path, tag) for tag in re.findall("{%.*?%}", source) if len(set(_COMPARISON.findall(tag))) > 1]
    assert conditions == []
