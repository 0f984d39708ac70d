"""The registry's parser accepts and refuses the same sources as protoc, and reads the same content."""

from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.design.definitions import proto
from registry.design.definitions.proto import Field, Message, Method, wellknown
from registry.design.definitions.syntax_problems import ParseError
from tests.registry.design.definitions.proto_samples import HOSTILE
from tests.registry.importers.corpus import if_public, read_sample, sample

from . import protoc


def list_problems(text: str) -> list[str]:
    """Return the errors that the registry's parser finds, including missing imports, which protoc doesn't
    have either.
    """
    try:
        file = proto.parse(text)
    except ParseError as error:
        return [str(error.problem)]
    absent = [f"imports {missing_import.name}" for missing_import in proto.list_missing_imports(file)]
    return [*map(str, proto.check(file)), *absent]


@pytest.mark.long("authoring")
def test_parser_agrees_with_protoc_on_the_corpus(tmp_path: Path) -> None:
    judged = [(text, protoc.list_errors(text, tmp_path), list_problems(text)) for text in protoc.read_corpus()]
    assert [verdict for verdict in judged if bool(verdict[1]) != bool(verdict[2])] == []
    refused_count = sum(bool(theirs) for _, theirs, _ in judged)
    assert refused_count > 300
    assert len(judged) - refused_count > 140


@st.composite
def mutants(draw: st.DrawFn) -> str:
    """Generate variants of the corpus, with words that are removed, repeated, swapped, or replaced by words of the same
    kind.
    """
    # The registry's parser skips the content of braces in options, because its meaning depends on the option's
    # declaration.
    sources = [text for text in protoc.read_corpus() if "= {" not in text and "default = TYPE" not in text]
    words = protoc.WORD.findall(draw(st.sampled_from(sources)))
    for _ in range(draw(st.integers(1, 2)) if words else 0):
        index, other = (draw(st.integers(0, len(words) - 1)) for _ in range(2))
        match draw(st.sampled_from(("drop", "twice", "swap", "like", "like", "like"))):
            case "drop" if len(words) > 1:
                del words[index]
            case "twice":
                words.insert(index, words[other])
            case "swap":
                words[index], words[other] = words[other], words[index]
            case _:
                words[index] = draw(
                    st.sampled_from([word for word in words if classify(word) == classify(words[index])])
                )
    return "".join(words)


def classify(word: str) -> str:
    return "name" if word[0].isalpha() else "number" if word[0].isdigit() else "text" if word[0] in "\"'" else word


@given(text=mutants())
def test_parser_agrees_with_protoc_on_mutants(text: str, tmp_path: Path) -> None:
    theirs, ours = protoc.list_errors(text, tmp_path), list_problems(text)
    assert bool(theirs) == bool(ours), (text, theirs, ours)


@pytest.mark.parametrize("name", ["stock.proto", *if_public("proto-etcd-kv.proto", "proto-etcd-rpc.proto")])
def test_public_sources_are_valid_apart_from_missing_imports(name: str) -> None:
    assert proto.read(sample(name)).problems == ()


@pytest.mark.long("authoring")
def test_parser_reads_the_same_content_as_protoc(tmp_path: Path) -> None:
    sources = [source for source in protoc.read_corpus() if not protoc.list_errors(source, tmp_path)]
    sources.append(
        read_sample("stock.proto")
        .replace('import "other/money.proto";', "message Money {}")
        .replace("(custom).option = {a: [1, 2]}", "deprecated = true")
        .replace("deprecated = true, deprecated", "deprecated")
    )
    assert len(sources) > 140
    for text in sources:
        ours, theirs = proto.parse(text), protoc.describe(text, tmp_path)
        assert ours.package == theirs.package
        assert [
            (
                service.name,
                [(method.name, method.request_streams, method.response_streams) for method in service.methods],
            )
            for service in ours.services
        ] == [
            (
                service.name,
                [(method.name, method.client_streaming, method.server_streaming) for method in service.method],
            )
            for service in theirs.service
        ]
        assert [
            (message.name, [(field.name, field.number) for field in message.fields]) for message in ours.messages
        ] == [
            (message.name, [(field.name, field.number) for field in message.field]) for message in theirs.message_type
        ]
        assert [(enum.name, [(value.name, value.number) for value in enum.values]) for enum in ours.enums] == [
            (enum.name, [(value.name, value.number) for value in enum.value]) for enum in theirs.enum_type
        ]


def test_well_known_files_are_those_of_protoc() -> None:
    paths = {
        f"google/protobuf/{path.name}": path for path in (protoc.OWN_FILES / "google" / "protobuf").glob("*.proto")
    }
    assert [name for name, path in paths.items() if proto.read(path.read_text()).problems] == []
    # The remaining files define features for single languages, and are only used with editions.
    assert sorted(paths.keys() ^ set(wellknown.FILES)) == [
        f"google/protobuf/{language}_features.proto" for language in ("cpp", "go", "java")
    ]


def test_services_and_streams_are_parsed() -> None:
    [service] = proto.parse(read_sample("stock.proto")).services
    assert (service.name, service.at.line, service.doc) == ("Stock", 10, "Reads and\nwatches stock.")
    assert tuple(service.methods) == (
        Method("GetItem", "ItemRequest", "Item"),
        Method("WatchItems", "ItemRequest", "Item", request_streams=True, response_streams=True),
        Method("Price", "ItemRequest", "Money"),
    )
    assert [(method.at.line, method.doc, method.kind) for method in service.methods] == [
        (13, "Look one item up.", "one answer"),
        (14, "", "both stream"),
        (15, "", "one answer"),
    ]


def test_odd_names_maps_oneofs_and_nesting_are_parsed() -> None:
    file = proto.parse(read_sample("stock.proto"))
    assert (file.syntax, file.package) == ("proto3", "stock.v1")
    assert [enum.name for enum in file.iter_enums()] == ["State", "Item.Shelf.Side"]
    item = file.find_message(".stock.v1.Item")
    assert item is not None
    assert tuple(item.fields) == (
        Field("id", "string", 1),
        Field("message", "string", 2, "repeated"),
        Field("counts", "int64", 3, "map", "string"),
        Field("shelf", "Shelf", 5, oneof="place"),
        Field("gate", "string", 9, oneof="place"),
        Field("changed_at", "google.protobuf.Timestamp", 10),
    )
    assert [field.labeled_type for field in item.fields[1:3]] == ["repeated string", "map<string, int64>"]


def test_proto2_groups_and_extensions_are_parsed() -> None:
    text = """
    message A { required string a = 1; optional group Inner = 2 { optional int32 b = 1; } extensions 100 to max; }
    extend A { optional int32 c = 100; }
    """
    file = proto.parse(text)
    assert [message.name for message in file.walk()] == ["A", "A.Inner"]
    assert file.messages[0].fields[1] == Field("inner", "Inner", 2, "optional", is_group=True)
    assert tuple(file.extends) == (Field("c", "int32", 100, "optional", extends="A"),)
    assert isinstance(file.messages[0], Message)


def test_leading_and_trailing_comments_document_a_field() -> None:
    text = """syntax = "proto3";
    message A {
      // Before.
      string a = 1;
      string b = 2; // Behind.

      // Of nothing.

      string c = 3;
    }"""
    assert [field.doc for field in proto.parse(text).messages[0].fields] == ["Before.", "Behind.", ""]


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("service A {\n  rpc B (C) return (D);\n}", "line 2, column 13: expected returns, found “return”"),
        ("message A {\n  optional string a = x;\n}", "line 2, column 23: expected a field's number, found “x”"),
        ("message A {\n  optional string a = 1\n}", "line 3, column 1: expected ;, found “}”"),
        ("message A {\n  string a = 1;\n}", "line 2, column 3: “string” has no label"),
        ("service A {", "line 1, column 12: the end of the file does not start an rpc"),
        ("/* never", "line 1, column 1: this comment is not closed"),
        ("message A { optional string a = 1; § }", "line 1, column 36: “§” is not part of a .proto file"),
        ("massage A {}", "line 1, column 1: “massage” does not start a declaration"),
        ("message A {" * 41, "line 1, column 342: is nested more than 31 levels deep"),
    ],
)
def test_syntax_errors_have_line_and_column(text: str, problem: str) -> None:
    with pytest.raises(ParseError) as caught:
        proto.parse(text)
    assert str(caught.value) == problem
    assert caught.value.problem.fix


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ("message A {\n  Nope a = 1;\n}", "line 3, column 3: “Nope” is not declared"),
        (
            "message A {\n  string a = 1;\n  string b = 1;\n}",
            "line 4, column 14: the number 1 of “b” belongs to “a”",
        ),
        ("message A {\n  reserved 1;\n  string a = 1;\n}", "line 4, column 14: the number 1 is reserved"),
        ('message A {\n  reserved "a";\n  string a = 1;\n}', "line 4, column 10: the name “a” is reserved"),
        ("message A {}\nmessage A {}", "line 3, column 1: “A” is declared already, as a message"),
        ("message A {\n  google.protobuf.Timestmap at = 1;\n}",
         "line 3, column 3: “google.protobuf.Timestmap” is not declared"),
        ("service S {\n  rpc M (E) returns (A);\n}\nenum E { Z = 0; }\nmessage A {}",
         "line 3, column 10: “E” is an enum, not a message"),
        ("enum E {\n  A = 1;\n}", "line 3, column 3: the first value of “E” is not 0"),
    ],
)  # fmt: skip
def test_semantic_errors_have_line_and_column(body: str, expected: str) -> None:
    assert [str(problem) for problem in proto.read(f'syntax = "proto3";\n{body}').problems] == [expected]


def test_fix_names_a_free_number_or_the_missing_import() -> None:
    duplicate_number = 'syntax = "proto3"; message A { string a = 1; string b = 2; string c = 1; reserved 3 to 5; }'
    assert [problem.fix for problem in proto.read(duplicate_number).problems] == [
        "Give it a number of its own; 6 is free."
    ]
    absent = 'syntax = "proto3"; message A { google.protobuf.Duration d = 1; }'
    assert [problem.fix for problem in proto.check(proto.parse(absent))] == [
        'Add import "google/protobuf/duration.proto";.'
    ]


@pytest.mark.slow
@pytest.mark.parametrize("name", HOSTILE)
@pytest.mark.large_input
def test_hostile_source_is_parsed_within_limits(name: str) -> None:
    parsed = proto.read(HOSTILE[name])
    assert all(len(str(problem)) < 400 for problem in parsed.problems)


def test_the_features_of_edition_2024_are_known() -> None:
    text = """
        edition = "2024";
        package stock.v1;
        option features.enforce_naming_style = STYLE_LEGACY;
        option features.default_symbol_visibility = EXPORT_TOP_LEVEL;
        message Item { string id = 1 [features.enforce_naming_style = STYLE2024]; }
    """
    assert proto.read(text).problems == ()
    assert proto.read(text.replace("STYLE_LEGACY", "STYLE_1999")).problems
