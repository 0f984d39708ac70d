"""Pages, messages and the manual have one word for one thing: live, approved version, idempotent, active override."""

import ast
import re

import pytest

from server.places import PROJECT
from tests.source_modules import iter_modules, list_templates

DROPPED_WORDS = re.compile(
    r"(?<![\w./#@-])(serve[sd]?|in\s+force|safe\s+to\s+repeat|running\s+override)(?![\w(/-])", re.IGNORECASE
)
# A command, a name in the API, and a web server that serves pages and files.
OTHER_MEANINGS = re.compile(
    r"`served?`|Inside serve|(registry|console|nginx)( still| also)?\s+serves|If you serve such a name", re.IGNORECASE
)
READ_BY_PROGRAMS = (
    # Exported files
    "registry/releases/dialects/",
    "registry/review/evidence_files/",
    "registry/monitoring/rendering/",
    "registry/review/evidence.py",
    # The output of `verify`, and the settings server's log
    "registry/management/commands/verify.py",
    "registry/delivery/feed.py",
    "registry/delivery/release_loading.py",
    "registry/migrations/",
)
TEMPLATE_CODE = re.compile(r"""\{\{.*?\}\}|\{#.*?#\}|\b(?:class|id)="[^"]*\"""", re.DOTALL)
TEMPLATE_TAG = re.compile(r"\{%.*?%\}", re.DOTALL)
# In a tag or in Python, a single word in lower case is a name.
IS_TEXT = re.compile(r"^[A-Z][a-z]| ")
IS_SQL = re.compile(r"\b(SELECT|UPDATE|INSERT)\b")


def find_words(text):
    return DROPPED_WORDS.findall(OTHER_MEANINGS.sub("", text))


def find_in_template(source):
    source = TEMPLATE_CODE.sub(" ", source)
    arguments = [text for tag in TEMPLATE_TAG.findall(source) for text in re.findall(r'"([^"]*)"', tag)]
    return find_words("\n".join([TEMPLATE_TAG.sub(" ", source), *filter(IS_TEXT.search, arguments)]))


def list_help_texts(name, tree):
    """The docstrings of a record's fields and of rules are shown as help."""
    for node in ast.walk(tree):
        if isinstance(node, ast.ClassDef) and name.startswith("registry/design/record/"):
            yield from (statement for statement in node.body[1:] if isinstance(statement, ast.Expr))
        elif isinstance(node, ast.FunctionDef) and node.decorator_list and name.startswith("registry/design/rules/"):
            yield node.body[0]


def find_in_module(name, tree):
    statements = {node for node in ast.walk(tree) if isinstance(node, ast.Expr)}
    docstrings = {statement.value for statement in statements - set(list_help_texts(name, tree))}
    constants = [node.value for node in ast.walk(tree) if isinstance(node, ast.Constant) and node not in docstrings]
    texts = [text for text in constants if isinstance(text, str) and IS_TEXT.search(text) and not IS_SQL.search(text)]
    return find_words("\n".join(texts))


@pytest.mark.parametrize(
    ("source", "words"),
    [
        ("<p>{{ version }} is in\n  force.</p>", ["in\n  force"]),
        ('{% columns "Setting" "Served" %}', ["Served"]),
        ('{% if show == "served" and served %}<p class="served">{{ served.version }}</p>{% endif %}', []),
    ],
)
def test_a_word_in_a_template_is_told_from_a_name(source, words):
    assert find_in_template(source) == words


def test_a_message_is_told_from_a_docstring():
    tree = ast.parse('"""What is in force."""\nmessage = f"{name} serves {version}."\nkind = "served"')
    assert find_in_module("console/releases.py", tree) == ["serves"]


@pytest.mark.long("authoring")
def test_pages_messages_and_manual_have_no_dropped_word():
    pages = [PROJECT / "README.md", *PROJECT.glob("docs/**/*.md")]
    words = {
        str(path): find_words(path.read_text()) for path in pages if path.parent.name not in ("adr", "development")
    }
    templates = [*list_templates(), *PROJECT.glob("templates/**/*.txt")]
    words |= {str(path): find_in_template(path.read_text()) for path in templates}
    for name, tree in iter_modules("console", "registry"):
        if not name.startswith(READ_BY_PROGRAMS):
            words[name] = find_in_module(name, tree)
    assert {name: found for name, found in words.items() if found} == {}
