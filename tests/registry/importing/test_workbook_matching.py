"""A workbook that was imported without its formats creates nothing a second time."""

import pytest

from registry.models import Integration
from tests.sheets import plan_sheet, save_sheet, write_workbook

ID = '"IF-"000'


@pytest.mark.parametrize("names", [("Orders", "Stock"), ("", ""), (41, 42)])
def test_an_id_that_was_stored_as_a_number_matches_its_shown_form(ann, names):
    header = "ID,Name,Consumer,Provider,Protocol"
    save_sheet(f"{header}\n7,{names[0]},12,Bank,REST\n8,{names[1]},12,Bank,REST", ann)
    count = Integration.objects.count()
    rows = [
        [(number, ID), (name or None, '"Flow "0'), (12, '"Store "0'), "Bank", "REST"]
        for number, name in zip((7, 8, 9), (*names, names[0]), strict=True)
    ]
    assert plan_sheet(write_workbook({"List": [header.split(","), *rows[:2]]}), ann).count == 0
    plan = save_sheet(write_workbook({"List": [header.split(","), *rows]}), ann)
    assert [plan_item.action for plan_item in plan.integrations] == ["exists", "exists", "create"]
    assert Integration.objects.count() == count + 1


def test_a_typed_id_matches_its_number(ann):
    save_sheet("ID,Name,Consumer,Provider\n007,Orders,Shop,Bank", ann)
    assert plan_sheet("ID,Name,Consumer,Provider\nIF-007,Orders,Shop,Bank", ann).count == 0


def test_a_system_whose_id_was_a_number_is_found_by_its_name(ann):
    save_sheet("ID,System\n7,Offers", ann)
    assert plan_sheet(write_workbook({"List": [["ID", "System"], [(7, '"SYS-"000'), "Offers"]]}), ann).count == 0


def test_a_row_whose_protocol_was_left_empty_matches_with_its_preselected_one(ann):
    sheet = "Source,Target,Protocol\nDepot,Ledger,SFTP Batch"
    save_sheet(sheet, ann, {"protocol": "skip"})
    assert plan_sheet(sheet + "\n", ann).count == 0
