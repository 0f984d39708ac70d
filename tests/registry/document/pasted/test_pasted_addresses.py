"""The same people, written as mail programs and spreadsheets write them."""

import csv
import io
from email.headerregistry import Address
from itertools import permutations

import pytest

from registry.document.pasted.addresses import Addressee, parse
from registry.document.pasted.tables import UnclearTable

PEOPLE = [
    ("Ann", "Archer", "Ann.Archer@Example.com"),
    ("Seán", "O'Neil", "o'neil+x@example.co.uk"),
    ("J. R.", "van Dam", "j@example.nl"),
]
EMAILS = [email.lower() for _, _, email in PEOPLE]
NAMES = [f"{first} {last}" for first, last, _ in PEOPLE]
SEPARATORS = ["; ", ";", ", ", ",", "\n", ";\r\n", ",\n\n", "\t", " ", "\u00a0\u200b"]


@pytest.mark.parametrize(
    "spelling",
    [
        "{0} {1} <{2}>",
        "{0} {1}<{2}>",
        "{1}, {0} <{2}>",
        '"{1}, {0}" <{2}>',
        "'{0} {1}' <{2}>",
        "{1}, {0} (IT, Oslo) <{2}>",
        "{0} {1} <mailto:{2}>",
        "{0} {1} ({2})",
        "{2}",
        "<{2}>",
        "'{2}'",
        "{2} <{2}>",
        '"{2}" <{2}>',
        "mailto:{2}",
    ],
)
def test_each_person_of_a_list_is_read_once(spelling):
    for separator in SEPARATORS:
        entries = [spelling.format(*person) for person in PEOPLE]
        pasted = parse("To: " + separator.join([*entries, EMAILS[0].upper(), ""]), {})

        assert (list(pasted.by_email), pasted.stray_texts) == (EMAILS, []), separator
        assert [person.name for person in pasted.by_email.values()] == (NAMES if "{0}" in spelling else [""] * 3)


def test_a_header_of_the_standard_library_is_read():
    header = ", ".join(str(Address(name, addr_spec=email)) for name, email in zip(NAMES, EMAILS, strict=True))

    assert list(parse(header, {}).by_email.values()) == list(map(Addressee, EMAILS, NAMES, strict=False))


@pytest.mark.parametrize("delimiter", "\t,;")
@pytest.mark.parametrize("quoting", [csv.QUOTE_MINIMAL, csv.QUOTE_ALL])
def test_a_spreadsheet_is_read_in_any_order_of_its_columns(delimiter, quoting):
    for columns in permutations(["Name", "E-mail", "Team"]):
        sheet = io.StringIO()
        writer = csv.DictWriter(sheet, columns, delimiter=delimiter, quoting=quoting)
        writer.writeheader()
        writer.writerows(
            {"Name": f"{last}, {first}", "E-mail": email, "Team": "Web shop"} for first, last, email in PEOPLE
        )

        pasted = parse(sheet.getvalue(), {})

        assert list(pasted.by_email.values()) == list(map(Addressee, EMAILS, NAMES, [("Web shop",)] * 3, strict=False))


@pytest.mark.parametrize(
    "text",
    [
        "Bob; A <a@example.com>",
        "A <a@example.com>; Bob",
        "Bob\na@example.com",
        "a@example.com, Bob, c@example.com",
        "Bob <bob>, A <a@example.com>",
        "Bob.gmail.com\na@example.com",
        "Name,Email\nAnn,a@example.com\nBob,",
    ],
)
def test_someone_without_an_address_is_reported(text):
    [stray_text] = parse(text, {}).stray_texts

    assert stray_text.startswith("Bob")


@pytest.mark.parametrize("headings", ["Email,First name,Last name,Team", "E-mail address,First name,Name,Teams"])
def test_a_name_in_two_columns_is_joined(headings):
    pasted = parse(f"{headings}\na@example.com,Ann,Archer,Shop", {})

    assert list(pasted.by_email.values()) == [Addressee("a@example.com", "Ann Archer", ("Shop",))]


@pytest.mark.parametrize(
    "text",
    [
        "a@example.com, Bob.example.com",
        "Ann\tArcher\ta@example.com",
        "Ann,Shop,a@example.com\nBob,Shop,b@example.com",
        "Email;Manager\na@example.com;b@example.com",
        "Email,Name,Job title\na@example.com,Ann,Architect",
        "Name,Team\nAnn,Shop",
    ],
)
def test_a_table_with_an_unknown_or_missing_heading_asks(text):
    with pytest.raises(UnclearTable):
        parse(text, {})
