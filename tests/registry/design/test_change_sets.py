"""Every field of the record is carried over to another record, is shown to signers, and stands out among others."""

import pytest

from registry.design.change_sets.copying import copy_change
from registry.design.change_sets.edits import DoesNotFit, apply_edits
from registry.design.change_sets.summaries import Line, Summary, find_largest_group, summarize
from registry.design.diff import Verdict, judge_records
from registry.design.record import DesignRecord, addresses, documents
from tests import sample_data
from tests.record_fields import list_cases

MOVE = Line("URL", "https://old", "https://new", "payments")


def iter_changes():
    for case in list_cases():
        yield case, documents.parse(case.build_document(case.old)), documents.parse(case.build_document(case.new))


@pytest.mark.long("review")
def test_the_lines_show_every_field():
    for case, old, new in iter_changes():
        for before, after in ((old, new), (None, new), (new, DesignRecord())):
            lines = summarize(before, after, Verdict()).lines
            text = " ".join(map(str, lines)).lower()
            assert case.words.lower() in text, case.address
            summaries = dict.fromkeys(range(3), Summary(lines=(MOVE,))) | {3: Summary(lines=(MOVE, *lines))}
            assert find_largest_group(summaries) == {0, 1, 2}, case.address


@pytest.mark.long("review")
def test_every_field_is_copied():
    for case, old, new in iter_changes():
        if case.address.startswith("attachments"):
            continue
        for before in (old, DesignRecord()):
            content = documents.dump(apply_edits(before, copy_change(before, new, before).edits))
            for step in case.address.split("."):
                content = content[0 if step == "0" else step]
            assert content == case.new, case.address


def test_a_timeout_fits_another_provider_but_a_url_does_not():
    before = documents.parse(sample_data.DOCUMENT)
    other = addresses.replace(before, "contracts.0.provider", "bank")
    slower = addresses.replace(before, "contracts.0.policy.timeouts.total_ms", 12_000)
    assert apply_edits(other, copy_change(before, slower, other).edits).contracts[0].policy.timeouts.total_ms == 12_000
    with pytest.raises(DoesNotFit):
        copy_change(before, addresses.replace(before, "contracts.0.base_urls.0.url", "https://new"), other)


def test_another_old_value_is_another_change_and_a_tie_ticks_nothing():
    usual, other = Summary(lines=(MOVE,)), Summary(lines=(MOVE._replace(before="https://own"),))
    assert find_largest_group({1: usual, 2: other, 3: usual}) == {1, 3}
    assert find_largest_group({1: usual, 2: other}) == set()


def test_own_names_of_contracts_and_operations_make_no_difference():
    summaries = []
    for name in ("pay", "charge"):
        before = addresses.replace(documents.parse(sample_data.DOCUMENT), "contracts.0.name", name)
        before = addresses.replace(before, "contracts.0.operations.0.name", name)
        after = addresses.replace(before, "contracts.0.operations.0.deprecation.sunset", "2031-03-31")
        after = addresses.replace(after, "contracts.0.base_urls.2.url", "https://new/v2")
        summaries.append(summarize(before, after, judge_records(before, after)))
    assert summaries[0] == summaries[1]
