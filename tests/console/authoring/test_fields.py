"""Forms keep every value of a design record, and all input, even if it is invalid."""

from functools import cache
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from pydantic import TypeAdapter, ValidationError

from console import fields
from registry.design.record import SECTIONS, DesignRecord, documents
from registry.design.record.findings import Finding, InvalidRecord, Severity
from tests.strategies import records

WORDS = st.text(st.characters(codec="utf-8", exclude_categories=("C", "Z")), min_size=1, max_size=12)


def build_value_strategy(spec: fields.Spec, annotation: Any) -> st.SearchStrategy[Any]:
    """Generate plain data that the field `spec` accepts."""
    if spec.kind == "group":
        return build_part_strategy(spec)
    if spec.kind == "items":
        return st.lists(build_part_strategy(spec).filter(bool), max_size=3)
    if spec.kind in ("words", "lines"):
        examples = st.sampled_from(spec.example.replace(", ", "\n").split("\n") if spec.example else ["a"])
        numbers = spec.items_kind == "whole"
        return st.lists(examples.map(int) if numbers else examples if spec.kind == "words" else WORDS, max_size=3)
    return build_scalar_strategy(spec, is_free=_accepts(annotation, "Ä!"))


def build_scalar_strategy(spec: fields.Spec, *, is_free: bool) -> st.SearchStrategy[Any]:
    """Generate values for one control: values of its type, or its example."""
    if spec.kind == "choice":
        return st.sampled_from([choice for choice, _ in spec.choices])
    if spec.kind == "yesno":
        return st.booleans()
    if spec.kind == "whole":
        return st.integers(spec.lowest or 0, spec.highest if spec.highest is not None else 10**9)
    if spec.kind in ("prose", "code"):
        return st.lists(WORDS, min_size=1, max_size=4).map("\n".join)
    return st.just(spec.example) | WORDS if is_free else st.just(spec.example)


def _accepts(annotation: Any, candidate: Any) -> bool:
    try:
        TypeAdapter(annotation).validate_python(candidate)
    except ValidationError:
        return False
    return True


def build_part_strategy(spec: fields.Spec) -> st.SearchStrategy[dict[str, Any]]:
    annotations = {name: info.annotation for name, info in spec.inner.model_fields.items()}
    strategies = {
        inner.name: build_value_strategy(inner, annotations[inner.name]) for inner in fields.get_specs(spec.inner)
    }
    return st.fixed_dictionaries({}, optional=strategies)


@cache
def build_section_strategy(section: str) -> st.SearchStrategy[Any]:
    """Generate the part, or tuple of parts, of a section."""
    spec = fields.get_section_spec(section)
    raw_values = build_value_strategy(spec, None)
    return raw_values.map(lambda data: documents.parse_section(section, fields.drop_blank_items(data)))


def build_post_data(form: fields.Field) -> dict[str, str]:
    """Return the data that a browser sends for an unchanged form."""
    return {control.name: control.text for control in fields.walk(form) if isinstance(control, fields.Control)}


@pytest.mark.parametrize("section", SECTIONS)
@given(data=st.data())
def test_a_section_survives_its_form_unchanged(section: str, data: st.DataObject) -> None:
    part = data.draw(build_section_strategy(section))
    text = fields.section_to_text(section, part)
    form = fields.build_form(section, text, fields.parse_text(section, text))
    again = fields.parse_text(section, fields.read_posted_text(section, build_post_data(form)))
    assert again == fields.ParsedSection(part)


JUNK = st.text(max_size=30) | st.sampled_from(["\x00", "9" * 5_000, "-1", "1,5", "yes", "null", "[]", "💥", "\ud800"])


@pytest.mark.parametrize("section", SECTIONS)
@given(data=st.data())
def test_any_input_is_redisplayed_in_its_control(section: str, data: st.DataObject) -> None:
    section_text = fields.section_to_text(section, data.draw(build_section_strategy(section)))
    names = sorted(build_post_data(fields.build_form(section, section_text, fields.parse_text(section, section_text))))
    typed = {name: data.draw(JUNK) for name in names}
    text = fields.read_posted_text(section, typed)
    assert build_post_data(fields.build_form(section, text, fields.parse_text(section, text))) == typed


@given(
    st.dictionaries(
        st.text(st.sampled_from("contras.0129~open-²"), max_size=30) | st.just("contracts.99999999999999.name"),
        st.text(max_size=5),
    )
)
def test_unknown_field_names_are_ignored(post: dict[str, str]) -> None:
    for section in ("contracts", "overview"):
        text = fields.read_posted_text(section, post)
        fields.build_form(section, text, fields.parse_text(section, text))


@pytest.mark.parametrize(
    ("name", "typed", "message", "fix"),
    [
        ("max_retries", "few", "is not a whole number", "Write digits only, such as 3."),
        ("max_retries", "11", "is more than 10", "Write 10 or less."),
        (
            "retry_on_statuses",
            "500, abc",
            "“abc” is not a whole number",
            "Write digits only, such as 3.",
        ),
        ("retry_on_statuses", "500 9", "“9” is less than 100", "Write 100 or more."),
        ("retry_on_network_errors", "perhaps", "is neither yes nor no", "Write true or false."),
        ("multiplier", "double", "is not a number", "Write digits, such as 2 or 1.5."),
        ("jitter", "some", "is not one of the choices", "Choose 'full', 'equal' or 'none'."),
        ("base_delay_ms", "\x00", "is not a whole number", "Write digits only, such as 3."),
    ],
)
def test_invalid_value_is_reported_beside_its_control(name: str, typed: str, message: str, fix: str) -> None:
    text = fields.read_posted_text("contracts", {"contracts.0.name": "api", f"contracts.0.policy.retry.{name}": typed})
    reading = fields.parse_text("contracts", text)
    form = fields.build_form("contracts", text, reading)
    at_fault = [field for field in fields.walk(form) if field.problem]
    assert [(field.name, field.problem.message, field.problem.fix) for field in at_fault if field.problem] == [
        (f"contracts.0.policy.retry.{name}", message, fix)
    ]
    assert documents.dump(reading.value) == [{"name": "api"}]


def test_finding_attaches_to_its_field_or_nearest_parent() -> None:
    document = {"contracts": [{}, {"name": "api", "operations": [{"responses": [{"status": 201}]}]}]}
    section = documents.parse(document).contracts
    paths = [
        "contracts",
        "contracts[#1]",
        "contracts[api].operations[#1].responses[201].body_schema",
        "contracts[api].policy.x[3]",
    ]
    findings = [Finding("t", Severity.HINT, path, "", "") for path in paths]
    text = fields.section_to_text("contracts", section)
    form = fields.build_form("contracts", text, fields.parse_text("contracts", text), findings)
    assert {field.name: [f.path for f in field.findings] for field in fields.walk(form) if field.findings} == {
        "contracts": [paths[0]],
        "contracts.0": [paths[1]],
        "contracts.1.operations.0.responses.0.body_schema": [paths[2]],
        "contracts.1.policy": [paths[3]],
    }


def test_invalid_value_is_not_also_reported_as_missing() -> None:
    text = fields.read_posted_text("sla", {"sla.rto": "soon"})
    form = fields.build_form(
        "sla", text, fields.parse_text("sla", text), [Finding("rto-missing", Severity.ERROR, "sla.rto", "", "")]
    )
    assert [(field.name, field.findings) for field in fields.walk(form) if field.problem] == [("sla.rto", ())]


@pytest.mark.parametrize(
    ("name", "typed", "expected"),
    [
        ("sla.latency_p99_ms", "1,200", 1_200),
        ("sla.latency_p99_ms", "1.5 s", 1_500),
        ("sla.rto", "2 hours", "PT2H"),
        ("sla.rto", "2h", "PT2H"),
        ("sla.rto", "PT120M", "PT120M"),
        ("sla.rpo", "none", "PT0S"),
        ("sla.rpo", "0", "PT0S"),
        ("sla.availability_percent", "99,9", "99.9"),
        ("sla.availability_percent", "99.90", "99.90"),
        ("sla.error_rate_percent", "0,5 %", "0.5"),
        ("deduplication.window", "7 days", "P7D"),
        ("consistency.max_lag_seconds", "5 min", 300),
        ("consistency.max_lag_seconds", "\uff15", 5),
    ],
)
def test_a_quantity_may_be_typed_with_its_unit(name: str, typed: str, expected: Any) -> None:
    section, field = name.split(".")
    reading = fields.parse_text(section, fields.read_posted_text(section, {name: typed}))
    assert (getattr(reading.value, field), reading.problems) == (expected, ())


@pytest.mark.parametrize("typed", ["shop, pricing", "shop; pricing", "shop\r\npricing\n", "shop,\npricing"])
def test_names_are_split_on_lines_commas_and_semicolons(typed: str) -> None:
    [topic] = fields.parse_text("topics", fields.read_posted_text("topics", {"topics.0.consumer_groups": typed})).value
    assert topic.consumer_groups == ("shop", "pricing")


def test_name_containing_a_comma_survives_its_form() -> None:
    topics = documents.parse({"topics": [{"consumer_groups": ["a, b", "c;d", "e\\,f", "g\\"]}]}).topics
    assert fields.parse_text("topics", fields.section_to_text("topics", topics)).value == topics


@pytest.mark.parametrize(
    ("name", "typed", "readings"),
    [
        ("sla.latency_p99_ms", "1.500 ms", ("1.5 ms", "1500 ms")),
        ("sla.rto", "2-3 hours", ("2 hours", "3 hours")),
        ("sla.rto", "15", ("15 minutes", "15 hours")),
        ("monitoring.metrics.0.threshold", "1.500", ("1.5", "1500")),
        ("contracts.0.policy.retry.delays_ms", "200,400", ("200400 ms", "200, 400 ms")),
    ],
)
def test_ambiguous_quantity_is_refused_with_both_readings(name: str, typed: str, readings: tuple[str, str]) -> None:
    section = name.partition(".")[0]
    [problem] = fields.parse_text(section, fields.read_posted_text(section, {name: typed})).problems
    assert all(interpretation in f"{problem.message} {problem.fix}" for interpretation in readings)


def list_system_names(text: fields.Text) -> list[str]:
    assert isinstance(text, list)
    return [str(row["system"]) for row in text if isinstance(row, dict)]


@pytest.mark.parametrize(
    ("command", "names", "focus"),
    [
        ("add:parties", ["a", "b", "c", ""], "parties.3.role"),
        ("duplicate:parties.0", ["a", "", "b", "c"], "parties.1.system"),
        ("up:parties.1", ["b", "a", "c"], "parties.0:down"),
        ("up:parties.2", ["a", "c", "b"], "parties.1:up"),
        ("down:parties.0", ["b", "a", "c"], "parties.1:down"),
        ("delete:parties.1", ["a", "c"], "parties.add"),
    ],
)
def test_items_are_added_copied_moved_and_deleted(command: str, names: list[str], focus: str) -> None:
    text = fields.section_to_text(
        "parties", documents.parse({"parties": [{"system": system} for system in "abc"]}).parties
    )
    acted = fields.apply_action("parties", text, command)
    assert acted is not None
    assert (list_system_names(text), acted.focus) == (names, focus)


def test_a_deleted_item_comes_back_in_its_place() -> None:
    text = fields.section_to_text(
        "parties", documents.parse({"parties": [{"system": system} for system in "abc"]}).parties
    )
    deleted = fields.apply_action("parties", text, "delete:parties.1")
    assert deleted is not None
    fields.apply_action("parties", text, f"restore:{deleted.list_name}", item=deleted.item, index=deleted.index)
    assert list_system_names(text) == ["a", "b", "c"]


@pytest.mark.parametrize(
    "command",
    [
        "",
        "add:",
        "add:overview",
        "add:parties.0",
        "up:parties.9",
        "up:parties.²",
        "delete:parties",
        "x:parties.0",
        "up:.",
        "add:parties.0.role",
    ],
)
def test_row_action_without_a_target_changes_nothing(command: str) -> None:
    text = fields.section_to_text("parties", documents.parse({"parties": [{"system": "a"}]}).parties)
    assert fields.apply_action("parties", text, command) is None
    assert list_system_names(text) == ["a"]


def test_a_copy_shares_nothing_with_its_original() -> None:
    text = fields.section_to_text(
        "contracts", documents.parse({"contracts": [{"name": "a", "errors": [{"status": "429"}]}]}).contracts
    )
    fields.apply_action("contracts", text, "duplicate:contracts.0")
    fields.apply_action("contracts", text, "delete:contracts.1.errors.0")
    contracts = documents.dump(fields.parse_text("contracts", text).value)
    assert contracts == [{"name": "a", "errors": [{"status": "429"}]}, {}]


@pytest.mark.large_input
def test_thousands_of_invalid_values_are_read_in_a_single_pass() -> None:
    post = {f"contracts.{i}.errors.{k}.action": "nope" for i in range(10) for k in range(150)}
    reading = fields.parse_text("contracts", fields.read_posted_text("contracts", post))
    assert len(reading.problems) == 1_500
    # If problems were read in batches of a hundred, this would take ten times as long.
    with pytest.raises(InvalidRecord) as raised:
        documents.parse_section("contracts", [{"errors": [{"action": "nope"}] * 150}] * 10, max_problems=1_500)
    assert len(raised.value.problems) == 1_500


# --- what others saved, brought in ------------------------------------------------------------------------------------


def parse_topics(*rows: dict[str, Any]) -> Any:
    return documents.parse({"topics": list(rows)}).topics


def test_concurrent_changes_are_merged_into_typed_text() -> None:
    local = parse_topics({"name": "a", "broker": "one"}, {"name": "b"})
    text: Any = fields.section_to_text("topics", local)
    text[0]["broker"] = " one  "
    text.append({**text[1], "name": ""})
    merged = parse_topics({"name": "a", "broker": "one", "key": "k"}, {"name": "b"})
    brought = fields.merge_into_text("topics", text, local, merged)
    assert (brought.names, brought.lists, brought.get_new_name("topics.0.key")) == (
        ("topics.0.key",),
        (),
        "topics.0.key",
    )
    assert [(row["name"], row["broker"], row["key"]) for row in brought.text] == [  # type: ignore[index, call-overload]
        ("a", " one  ", "k"),
        ("b", "", ""),
        ("", "", ""),
    ]


def test_focus_follows_its_row_through_concurrent_row_changes() -> None:
    local = parse_topics({"name": "a"}, {"name": "b"}, {"name": "c"})
    merged = parse_topics({"name": "new", "key": "k"}, {"name": "c"}, {"name": "a"})
    brought = fields.merge_into_text("topics", fields.section_to_text("topics", local), local, merged)
    assert brought.lists == ("topics",)
    assert brought.names == ("topics.0.name", "topics.0.key")
    assert [brought.get_new_name(f"topics.{row}.key") for row in range(3)] == ["topics.2.key", "", "topics.1.key"]


@given(records(), records(), st.sampled_from(SECTIONS))
def test_updated_form_matches_the_merged_record(local: DesignRecord, merged: DesignRecord, section: str) -> None:
    before, after = (value_without_blanks(record, section) for record in (local, merged))
    brought = fields.merge_into_text(section, fields.section_to_text(section, before), before, after)
    assert brought.text == fields.section_to_text(section, after)


def value_without_blanks(record: DesignRecord, section: str) -> Any:
    document = fields.drop_blank_items({section: documents.dump(getattr(record, section))})
    return getattr(documents.parse(document), section)
