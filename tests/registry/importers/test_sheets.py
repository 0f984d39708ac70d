"""Sheets as people save them, and Backstage catalogs."""

import csv
import io
import json

import pytest
import yaml

from registry.design.record.base import is_slug
from registry.design.record.findings import InvalidRecord
from tests.sheets import SOURCE_CALLS, read_sheet

from .samples import CATALOG, PAYMENTS, SHEET, build_zip

ROWS = list(csv.reader(SHEET.splitlines()))


def read(content, name="list.csv", **answers):
    return read_sheet(content, name, systems={"pay": "Payment service"}, answers=SOURCE_CALLS | answers)


def summarize(imported):
    return (
        imported.teams,
        imported.systems,
        {slug: (integration.parties, integration.document) for slug, integration in imported.integrations.items()},
    )


def build_workbook(*sheets, merged=""):
    import openpyxl

    book, file = openpyxl.Workbook(), io.BytesIO()
    for rows in sheets:
        sheet = book.create_sheet()
        for row in rows:
            sheet.append(row)
    if merged:
        sheet.merge_cells(merged)
    book.save(file)
    return file.getvalue()


def test_a_row_becomes_an_integration_between_known_and_new_systems():
    imported = read(SHEET)
    assert list(imported.integrations) == ["web-shop-to-pay", "buro-koln-to-ledger"]
    assert imported.integrations["web-shop-to-pay"].document == {
        "overview": {"type": "synchronous", "criticality": "high", "purpose": "Pay, once"},
        "contracts": [{"name": "pay-rest", "protocol": "rest", "consumer": "web-shop", "provider": "pay"}],
    }
    assert (imported.systems["ledger"], imported.notes) == ({"name": "Ledger", "team": "finance"}, {})


@pytest.mark.parametrize(
    "content",
    [
        SHEET.encode("cp1252"),
        "\r\n".join("\t".join(row) for row in ROWS).encode("utf-16"),
        "sep=;\n" + "\n;;\n".join(" ; ".join(reversed(row)) for row in ROWS),
        f"Systems\nAs of May, 2026\n\n{SHEET}{SHEET}Total,2\n",
        SHEET.replace("Consumer,Provider,", "CALLING_SYSTEM,Provider name *,").replace(
            "REST,High", "HTTPS/REST API,2 - HIGH"
        ),
    ],
    ids=["windows", "unicode text", "semicolons", "title and total", "spellings"],
)
def test_other_forms_of_a_sheet_give_the_same_result(content):
    assert summarize(read(content, encoding="cp1252")) == summarize(read(SHEET))


@pytest.mark.slow
def test_workbooks_have_titles_several_sheets_and_merged_cells():
    assert summarize(read(build_workbook([["Interfaces"], [], *ROWS]), "a.xlsx")) == summarize(read(SHEET))
    systems = [["ID", "Application", "Owner"], ["crm", "Customers", "Sales"], [7, "Offers", None]]
    imported = read(build_workbook([["Client", "Server"], ["customers", 7]], systems, merged="C2:C3"), "a.xlsx")
    assert (list(imported.integrations), imported.systems["offers"]["team"]) == (["crm-to-offers"], "sales")
    with pytest.raises(InvalidRecord, match="A2 has a formula without a result"):
        read(build_workbook([["System"], ["=B2"]]), "a.xlsx")


def test_split_cells_and_skipped_rows_are_noted_with_their_lines():
    imported = read("From,To,Type,Priority,Cost\nA,B,REST,not critical\nA,C;D,Kafka\nA,n/a,REST\n")
    assert [integration.parties for integration in imported.integrations.values()] == [
        {"a": "consumer", "b": "provider"},
        {"c": "consumer", "d": "consumer", "a": "provider"},
    ]
    assert [places[0].position for places in imported.notes.values()] == ["line 3", "line 4"]
    assert {"column:Cost", "criticality:not critical"} <= imported.assignments.questions.keys()


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (SHEET.replace('"', ""), "line 2: has more cells"),
        (SHEET.replace('once"', "once"), "line 2: a quoted cell"),
        (SHEET.replace("Ledger", "#REF!"), "line 3: the provider is #REF!"),
        ("Shop\nBank\n", "has no known header"),
        (SHEET.encode("mac-roman"), "line 3: is not UTF-8"),
        ("System\nЗаказы".encode("cp1251"), "line 2: is not UTF-8"),
        ("System\n★", "line 2: no slug"),
        ("From,To\n" + "".join(f"a,b{n}\n" for n in range(1_001)), "line 1002: there are more than 1,000"),
        (b"\xd0\xcf\x11\xe0", "is an .xls workbook"),
        (build_zip({"[Content_Types].xml": "<"}), "is not an Excel workbook"),
        (CATALOG.replace("kind: Resource", "\tkind: Resource"), "line 12, column 2: a tab"),
    ],
    ids=lambda value: repr(value[:24]),
)
def test_a_refusal_names_file_line_and_cause(content, message):
    with pytest.raises(InvalidRecord, match=f"^list.csv: {message}"):
        read(content)


def test_a_name_can_be_in_any_script():
    sheet = "Consumer,Provider\n注文,支付 API\n注文,支払 API\nהזמנות,الدفع\n"
    imported = read(sheet)
    assert [system["name"] for system in imported.systems.values()] == [
        "注文",
        "支付 API",
        "支払 API",
        "הזמנות",
        "الدفع",
    ]
    assert all(map(is_slug, [*imported.systems, *imported.integrations]))
    assert len(imported.integrations) == 3
    assert list(read("System\n支付api").systems) == list(imported.systems)[1:2]


def test_backstage_relations_become_integrations_with_their_definitions():
    imported = read(build_zip(PAYMENTS | {"catalog-info.yaml": CATALOG}), "repository.zip")
    assert imported.teams == {"web": {"name": "Web team", "contact": "web@example.com"}}
    assert list(imported.integrations) == ["shop-to-bank-till", "shop-to-shop-resource"]
    [contract] = imported.integrations["shop-to-bank-till"].document["contracts"]
    assert (contract["name"], contract["consumer"], contract["operations"][0]["path"]) == ("pay", "shop", "/payments")
    assert imported.notes["No other component provides gone, so it is not imported."] == [
        ("catalog-info.yaml", "line 7")
    ]


def test_the_response_of_the_catalog_api_reads_like_its_files():
    entities = list(yaml.safe_load_all(CATALOG))
    for response in (entities, {"items": entities}):
        assert summarize(read(json.dumps(response), "entities.json")) == summarize(read(CATALOG, "catalog-info.yaml"))


@pytest.mark.parametrize("rest", ["{% if values.owner %}\nkind: a\n{% endif %}", "kind: Component", "kind: ["])
def test_one_bad_file_of_a_repository_is_listed_and_skipped(rest):
    files = PAYMENTS | {"catalog-info.yaml": CATALOG}
    imported = read(build_zip(files | {"content/a.yaml": f"apiVersion: backstage.io/v1alpha1\n{rest}"}), "a.zip")
    assert summarize(imported) == summarize(read(build_zip(files), "a.zip"))
    assert [places[0].file for text, places in imported.notes.items() if "can't be read" in text] == ["content/a.yaml"]


@pytest.mark.parametrize("technology", ["MQTT", "SFTP", "HL7", "SOAP 1.2"])
def test_a_technology_that_no_field_holds_is_in_the_note(technology):
    [integration] = read(f"Consumer,Provider,Protocol\nGate,Yard,{technology}").integrations.values()
    assert integration.document["notes"][0]["text"] == f"- Protocol: {technology}"


def test_the_note_of_merged_rows_says_which_row_said_what():
    sheet = "Consumer,Provider,Criticality,Repeats\nGate,Yard,High,never\nGate,Yard,Low,4"
    [integration] = read(sheet).integrations.values()
    assert integration.document["notes"][0]["text"] == (
        "### From line 2\n\n- Repeats: never\n\n### From line 3\n\n- Repeats: 4\n- Criticality: low"
    )
