"""graphql-core judges how the SDKs read documents. The number of attempts shows which settings a call got."""

import sys
from collections import Counter
from random import Random

import pytest
from graphql import GraphQLSyntaxError, get_operation_ast, parse
from graphql import language as ast
from sdk_contract.__main__ import run
from sdk_contract.cases import Case
from sdk_contract.cases.graphql import post, start_clients

from server.demo.runtimes import SMALL_JVM, build_java_classpath
from server.places import PROJECT
from tests.sdk.languages import install_node_packages, require_java

NAMES = ["Pasted", "Write", "report", "query", "mutation", "fragment", "on"]
FIELDS = ["report", "report", "report", "payment", "__typename", "mutation", "on"]
GAPS = [" ", " ", " ", ",", "\t", "\r\n", "\ufeff", ' # } mutation { """ (\n', "#{\r"]
VALUES = [
    '""',
    '"\\\\"',
    '"\\") } mutation { pay(id: \\""',
    '"# é 🙂"',
    '""") } \\""" \n mutation { " """',
    '"""\\\\""" ) """',
    '""""""',
    "-1.5e+3",
    "{ query : [ { } ] }",
]


def write_arguments(random):
    return ["(", "id", ":", random.choice(VALUES), ")"] if random.random() < 0.4 else []


def write_directive(random):
    return ["@", random.choice(NAMES), *write_arguments(random)] if random.random() < 0.2 else []


def write_selections(random, depth=0):
    words = ["{"]
    for _ in range(random.choice([1, 1, 2])):
        kind = random.choice(["field", "field", "spread", "object", "inline"][: 3 if depth > 2 else 5])
        if kind == "spread":
            words += ["...", random.choice(["query", "Part"])]
        elif kind == "inline":
            words += ["...", *random.choice([[], ["on", "Query"], ["on", "on"]])]
        else:
            words += [*random.choice([[], [random.choice(FIELDS), ":"]]), random.choice(FIELDS)]
            words += write_arguments(random)
        words += write_directive(random)
        if kind in ("object", "inline"):
            words += write_selections(random, depth + 1)
    return [*words, "}"]


def write_request(seed):
    random = Random(seed)
    names = random.sample(NAMES, random.choice([0, 1, 1, 2, 3]))
    headings = [["fragment", name, "on", "Query"] for name in ("query", "Part")]
    for name in names:
        variables = random.choice([[], ["(", "$", "id", ":", "[", "ID", "!", "]", "=", random.choice(VALUES), ")"]])
        kind = random.choice(["query", "query", "query", "mutation", "subscription"])
        headings.append([kind, name, *variables, *write_directive(random)])
    if not names:
        headings.append(random.choice([[], ["query"], ["mutation"]]))
    random.shuffle(headings)
    words = [word for heading in headings for word in (*heading, *write_selections(random))]
    document = "".join(word + random.choice(GAPS if word[-1].isalnum() else [*GAPS, *[""] * 9]) for word in words)
    if seed % 3 == 0:
        position = random.randrange(len(document))
        document = document[:position] + random.choice('"#\\\n{}()') + document[position:]
    return document, random.choice([*names, *names, None])


def iter_root_fields(node, fragments):
    for selection in node.selection_set.selections:
        if isinstance(selection, ast.FieldNode):
            yield selection.name.value
        elif isinstance(selection, ast.InlineFragmentNode):
            yield from iter_root_fields(selection, fragments)
        elif selection.name.value in fragments:
            yield from iter_root_fields(fragments.pop(selection.name.value), fragments)


def predict_attempts(text, name):
    """Return None for a document that no server runs."""
    try:
        document = parse(text)
    except GraphQLSyntaxError:
        return None
    operation = get_operation_ast(document, name)
    if operation is None or operation.operation != ast.OperationType.QUERY:
        return 1
    if operation.name and operation.name.value in ("Pasted", "Write"):
        return 4 if operation.name.value == "Pasted" else 3
    fragments = {node.name.value: node for node in document.definitions if isinstance(node, ast.FragmentDefinitionNode)}
    return 3 if set(iter_root_fields(operation, fragments)) - {"__typename"} in ({"report"}, {"pay"}) else 2


def build_harness(language):
    if language == "java":
        require_java()
        return ["java", *SMALL_JVM, "-cp", build_java_classpath("spring-boot-starter"), "integrationregistry.Harness"]
    if language == "node":
        return ["node", str(install_node_packages().parent / "test/harness.js")]
    sdk = PROJECT / "sdk"
    return ["env", f"PYTHONPATH={sdk / 'python/src'}", sys.executable, str(sdk / "contract/harness_python.py")]


@pytest.mark.long("sdks")
@pytest.mark.parametrize("count", [150, pytest.param(3_000, marks=pytest.mark.long("sdks"))])
@pytest.mark.parametrize("language", ["python", "node", "java"])
def test_an_sdk_reads_documents_as_graphql_core_does(language, count):
    predictions: Counter[int | None] = Counter()

    def compare(bench):
        client = start_clients(bench)[0]
        for document, name in map(write_request, range(count)):
            expected = predict_attempts(document, name)
            predictions[expected] += 1
            attempts = client.count_attempts(post(document, operationName=name))
            assert expected in (attempts, None), (document, name)

    [outcome] = run(build_harness(language), [Case("documents", "graphql", compare, frozenset())], {}, jobs=1)
    assert outcome.problem == ""
    assert min(predictions[attempts] for attempts in (1, 2, 3, 4)) > count / 50
