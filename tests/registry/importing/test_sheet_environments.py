"""Rows under words that name another environment only run in production if someone says so of those words."""

import pytest

from registry.models import Integration
from tests.console.browsing import form, text
from tests.console.visitors import Visitor
from tests.sheets import plan_sheet, save_sheet, write_workbook

HEADER = ["ID", "Consumer", "Provider", "Protocol"]
REAL = ["IF-1", "Shop", "Bank", "REST"]
MOCK = ["IF-2", "Shop", "Dummy", "REST"]
TWO_SHEETS = {"Interfaces": [HEADER, REAL], "Staging": [HEADER, REAL, MOCK]}


def list_running():
    return sorted(Integration.objects.filter(is_marked_running=True).values_list("slug", flat=True))


@pytest.mark.parametrize(
    "sheets",
    [
        TWO_SHEETS,
        {"Production": [HEADER, REAL], "Other": [["Test landscape"], HEADER, MOCK]},
        {"List": [HEADER, ["UAT"], MOCK, ["Production"], REAL]},
        {"List": [HEADER, REAL, ["Not in production"], MOCK]},
        {"List": [[*HEADER, "Environment"], [*REAL, "Prod"], [*MOCK, "Dev"]]},
        {"List": [[*HEADER, "Status"], [*REAL, "Live"]], "Staging": [[*HEADER, "Status"], [*MOCK, "Live"]]},
    ],
)
def test_rows_of_another_environment_stay_planned(ann, sheets):
    save_sheet(write_workbook(sheets), ann, {"no-status": "running"})
    assert (list_running(), Integration.objects.count()) == (["if-1"], 2)


def test_the_plan_names_the_rows_that_stay_planned(ann):
    plan = plan_sheet(write_workbook(TWO_SHEETS), ann)
    assert plan.statusless_count == 1
    assert [left_out.text for left_out in plan.left_out] == ["Left as planned: 1 integration under “Staging”."]


@pytest.mark.long("importing")
@pytest.mark.parametrize("is_ticked", [False, True])
def test_the_preview_asks_about_the_words(ann, is_ticked):
    visitor = Visitor(ann, [])
    visitor.send({"text": "\n".join(map(",".join, [HEADER, REAL, ["Staging"], MOCK]))}, "/landscape/import/")
    assert "Staging (1)" in text(visitor.page) and "stay planned" in text(visitor.page)
    [box] = visitor.html.select("[aria-labelledby=environments] [type=checkbox]")
    tick = {box["name"]: box["value"]} if is_ticked else {}
    visitor.press("Import as running", form(visitor.page, "assignments") | tick)
    assert list_running() == (["if-1", "if-2"] if is_ticked else ["if-1"])
