"""Names that differ only in signs are one system. The import says so where the signs may matter."""

import pytest

from tests.sheets import read_sheet


def list_notes(imported):
    return [
        (text.partition(". If")[0], [place.position for place in places]) for text, places in imported.notes.items()
    ]


@pytest.mark.parametrize(("first", "second"), [("Depot 2.1", "Depot 21"), ("C++ Bridge", "C# Bridge"), ("Pay", "Pay+")])
def test_names_that_differ_in_numbers_or_signs_are_reported(first, second):
    imported = read_sheet(f"Consumer,Provider\n{first},Bank\n{second},Ledger\n")
    assert list_notes(imported) == [(f"“{second}” is read as “{first}”", ["line 3"])]


@pytest.mark.parametrize(
    "sheet",
    [
        "Consumer,Provider\nDepot 21,Bank\n",
        "System\nDepot 21\n",
        "Consumer,Provider,Protocol,Gateway or middleware\nTill,Bank,REST,Depot 21\n",
    ],
)
def test_a_name_that_is_joined_with_an_existing_system_is_reported(sheet):
    imported = read_sheet(sheet, systems={"depot": "Depot 2.1"})
    assert list_notes(imported) == [("“Depot 21” is read as “Depot 2.1”", ["line 2"])]


@pytest.mark.parametrize(
    "names", [("Web Shop", "web-shop", "WebShop"), ("Depot 2.1", "depot_2_1"), ("C++ Bridge", "c-bridge")]
)
def test_plain_spellings_and_slugs_are_joined_without_a_note(names):
    imported = read_sheet("Consumer,Provider\n" + "".join(f"{name},Bank\n" for name in names))
    assert (len(imported.systems), imported.notes) == (2, {})
