"""Reads pairs of descriptions with a known verdict from the repositories of other tools."""

import json
import re
import runpy
import subprocess
import unittest
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any
from unittest import mock

from avro.compatibility import ReaderWriterCompatibilityChecker, SchemaCompatibilityType

from registry import importers
from registry.design import compatibility
from registry.design.compatibility import Effect
from registry.design.compatibility.protobuf import ProtoApi
from registry.design.definitions import proto
from registry.design.diff import judge_records
from registry.design.record import documents
from registry.importers.reading.source import read_source


@dataclass(frozen=True)
class Pair:
    name: str
    is_breaking: bool
    judge: Callable[[], list[Effect]]
    reasons: tuple[str, ...] = ()
    """The peer's names for what breaks."""


def judge_files(old: Path, new: Path, main: str = "") -> list[Effect]:
    """Compare two files, or the file `main` of two folders."""
    interfaces = []
    for path in (old, new):
        root, name = (path, main) if main else (path.parent, path.name)
        folder = importers.Folder({name: (root / name).read_bytes()}, partial(_read_neighbour, root), main=name)
        build_api = importers.read_folder(folder).build_api
        assert build_api is not None
        interfaces.append(build_api().interface)
    return compatibility.compare(*interfaces)


def _read_neighbour(folder: Path, name: str) -> bytes | None:
    return (folder / name).read_bytes() if (folder / name).is_file() else None


def _judge_event(field: str, old: str, new: str) -> list[Effect]:
    """Schema registries test whether the new schema reads old data."""
    before, after = (
        documents.parse({"events": [{"name": "event", "compatibility": "backward", field: text}]})
        for text in (old, new)
    )
    return judge_records(before, after).effects


def read_oasdiff(root: Path) -> Iterator[Pair]:
    """The pairs of files that its tests open, in both orders, with the verdict of the `oasdiff` command."""
    pairs: dict[tuple[str, ...], None] = {}
    for test_file in sorted((root / "checker").glob("*_test.go")):
        for test in test_file.read_text().split("\nfunc "):
            names = re.findall(r'open\("\.\./(data/[^"]+)"', test)
            if len(names) == len(set(names)) == 2:
                pairs |= dict.fromkeys([tuple(names), tuple(names[::-1])])
    for old, new in pairs:
        command = ["oasdiff", "breaking", "--format=json", "--flatten-allof", "--flatten-params", old, new]
        run = subprocess.run(command, cwd=root, capture_output=True, check=False)
        if run.returncode == 0:
            reasons = tuple(sorted({change["id"] for change in json.loads(run.stdout or "[]")}))
            yield Pair(f"{old} {new}", bool(reasons), partial(judge_files, root / old, root / new), reasons)


def read_openapi_diff(root: Path) -> Iterator[Pair]:
    tests = root / "core/src/test"
    verdicts: dict[tuple[str, str], bool] = {}
    for test_file in sorted(tests.rglob("*Test.java")):
        source = test_file.read_text()
        constants = dict(re.findall(r'String (\w+) =\s*"([^"]+)"', source))
        for assertion, arguments in re.findall(r"\b(assert(?:Spec|OpenApi|Incompatible)\w*)\(([^;]*)\);", source):
            words = [word.strip().strip('"') for word in arguments.split(",")]
            names = [constants.get(word, word) for word in words]
            files = [name for name in names if (tests / "resources" / name).is_file()]
            files = [constants.get("BASE", ""), *files] if assertion.startswith("assertIncompatible") else files
            if len(set(files)) == 2 and "ChangedEndpoints" not in assertion:
                verdicts[files[0], files[1]] = "Incompatible" in assertion
    for (old, new), is_breaking in verdicts.items():
        paths = (tests / "resources" / old, tests / "resources" / new)
        yield Pair(f"{old} {new}", is_breaking, partial(judge_files, *paths), (new,))


def read_buf(root: Path) -> Iterator[Pair]:
    """Each file in which a test expects a finding. The tests enable few rules, so other files have no verdict."""
    tests = root / "private/bufpkg/bufcheck"
    for test in (tests / "breaking_test.go").read_text().split("\nfunc "):
        folder = re.search(r'"(breaking_\w+)"', test)
        rules_by_file: dict[str, set[str]] = {}
        for name, rule in re.findall(r'NewFileAnnotation\w*\(t, "([^"]+)",[^"]*"(\w+)"', test):
            rules_by_file.setdefault(name, set()).add(rule)
        for name, rules in rules_by_file.items() if folder else ():
            paths = [
                tests / "testdata/breaking" / side / folder[1] / name for side in ("previous", "current") if folder
            ]
            if all(path.is_file() for path in paths):
                yield Pair(str(paths[1].relative_to(tests)), True, partial(_judge_calls, paths), tuple(sorted(rules)))


def _judge_calls(paths: list[Path]) -> list[Effect]:
    """Compare the files of a folder, because types move between them. Only changes to one file's types count."""
    apis, names = [], {"Package"}
    for path in paths:
        main = proto.parse(path.read_text())
        others = [proto.parse(other.read_text()) for other in sorted(path.parent.glob("*.proto")) if other != path]
        apis.append(ProtoApi([main, *others]))
        declarations: list[Any] = [*main.walk(), *main.iter_enums(), *main.services, *main.extends]
        names |= {declared.name for declared in declarations}
    effects = compatibility.compare(*apis)
    return [effect for effect in effects if {effect.subject, *re.split("[./]", effect.subject)} & names]


def read_confluent_json(root: Path) -> Iterator[Pair]:
    for path in sorted((root / "json-schema-provider/src/test/resources").glob("diff-*examples*.json")):
        for case in read_source(path.read_text()).value:
            judge = partial(
                _judge_event, "data_schema", *(json.dumps(case[f"{side}_schema"]) for side in ("original", "update"))
            )
            yield Pair(case["description"], not case["compatible"], judge, _list_kinds(case))


def read_confluent_proto(root: Path) -> Iterator[Pair]:
    for case in json.loads((root / "protobuf-provider/src/test/resources/diff-schema-examples.json").read_text()):
        yield Pair(case["description"], not case["compatible"], partial(_judge_messages, case), _list_kinds(case))


def _judge_messages(case: dict[str, Any]) -> list[Effect]:
    apis = []
    for side in ("original", "update"):
        sources = [
            case[f"{side}_schema"],
            *(reference["dependency"] for reference in case.get(f"{side}_dependencies", ())),
        ]
        files = list(map(proto.parse, sources))
        apis.append(ProtoApi(files, {message.name: message.name for message in files[0].messages}))
    return [effect.apply_modes(["backward"]) for effect in compatibility.compare(*apis)]


def _list_kinds(case: dict[str, Any]) -> tuple[str, ...]:
    return tuple(change.split()[0] for change in case["changes"])


def read_avro(root: Path) -> Iterator[Pair]:
    """Runs Apache's tests of its checker, and records the pairs that they assert."""
    verdicts: dict[tuple[str, str], bool] = {}

    class Recorder:
        def get_compatibility(self, reader: Any, writer: Any) -> Any:
            outcome = ReaderWriterCompatibilityChecker().get_compatibility(reader, writer)  # type: ignore[no-untyped-call]
            verdicts[str(writer), str(reader)] = outcome.compatibility is SchemaCompatibilityType.incompatible
            return outcome

    with mock.patch("avro.compatibility.ReaderWriterCompatibilityChecker", Recorder):
        case = runpy.run_path(str(root / "lang/py/avro/test/test_compatibility.py"))["TestCompatibility"]
    assert unittest.defaultTestLoader.loadTestsFromTestCase(case).run(unittest.TestResult()).wasSuccessful()
    for (old, new), is_breaking in verdicts.items():
        if old != new:
            yield Pair(f"{old} {new}", is_breaking, partial(_judge_event, "avro_schema", old, new))


def read_graphql_js(root: Path) -> Iterator[Pair]:
    for path in sorted((root / "src/utilities/__tests__").glob("find*Changes-test.ts")):
        for test in path.read_text().split("  it(")[1:]:
            sources = re.findall(r"const (?:old|new)Schema = buildSchema\(`(.*?)`\)", test, re.DOTALL)
            if len(sources) == 2:
                yield Pair(test.partition("\n")[0], "BreakingChangeType." in test, partial(_judge_graphql, *sources))


def _judge_graphql(old: str, new: str) -> list[Effect]:
    before, after = (
        documents.parse({"contracts": [{"name": "api", "definition": {"graphql": text}}]}) for text in (old, new)
    )
    return judge_records(before, after).effects


PEERS = (
    ("OpenAPI, oasdiff", "oasdiff", read_oasdiff),
    ("OpenAPI, openapi-diff", "openapi-diff", read_openapi_diff),
    ("JSON Schema events, Confluent", "schema-registry", read_confluent_json),
    ("Protobuf calls, buf", "buf", read_buf),
    ("Protobuf events, Confluent", "schema-registry", read_confluent_proto),
    ("Avro, Apache Avro", "avro", read_avro),
    ("GraphQL, graphql-js", "graphql-js", read_graphql_js),
)
