"""A masked value stays hidden in an error, whichever real encoders wrote it there, and whatever the body is."""

import base64
import csv
import html
import html.entities
import io
import json
import pickle
import quopri
import random
import subprocess
import unicodedata
from email.header import Header
from functools import partial
from typing import Any
from urllib.parse import quote, quote_plus, urlencode
from xml.sax.saxutils import escape, quoteattr

import pytest
import yaml
from urllib3 import encode_multipart_formdata

from registry.dead_letters.content.masking import HIDDEN, Mask
from registry.dead_letters.content.payloads import PlainPayload
from tests import tools
from tests.programs import find_program

PARTS = [*" '\",/@+&<>=%\\;:_-.()üÖßéİıσς漢😀\n", "%41", "&amp;", "\\n", "Street", "5"]
CASES = (str, str.upper, str.lower, str.title, partial(unicodedata.normalize, "NFD"))
ENTITIES = {code: f"&{name};" for code, name in html.entities.codepoint2name.items()}
PYTHON_ENCODERS = {
    "quote": quote,
    "quote_plus": quote_plus,
    "html": html.escape,
    "named entities": lambda text: text.translate(ENTITIES),
    "numbered entities": lambda text: escape(text).encode("ascii", "xmlcharrefreplace").decode(),
    "attribute": quoteattr,
    "json": json.dumps,
    "repr": repr,
    "ascii": ascii,
    "repr of bytes": lambda text: repr(text.encode()),
    "mime word": lambda text: Header(text, "utf-8").encode() if "\n" not in text else text,
    "quoted-printable": lambda text: quopri.encodestring(text.encode()).decode(),
    "base64": lambda text: " " + base64.encodebytes(text.encode()).decode(),
    "sql": lambda text: text.replace("'", "''"),
}
NODE_ENCODERS = (
    "encodeURIComponent",
    "encodeURI",
    "escape",
    "querystring",
    "URLSearchParams",
    "URL",
    "JSON",
    "inspect",
)


def bind(body):
    return Mask(["customer.street"]).bind(PlainPayload(body))


def list_leaks(encoders, count):
    chance = random.Random(62)
    leaks = []
    for _ in range(count):
        street = "Qxzjkv" + "".join(chance.choices(PARTS, k=chance.randint(1, 8))) + "Wvkjzx"
        names = chance.choices(list(encoders), k=chance.randint(1, 3))
        encoded = chance.choice(CASES)(street)
        for name in names:
            encoded = encoders[name](encoded)
        error = bind(json.dumps({"customer": {"street": street}}).encode()).redact(f"No route: ({encoded}) in zone")
        is_hidden = HIDDEN in error and "qxz" not in error.lower() and "jzx" not in error.lower()
        if not (is_hidden and error.startswith("No route: (") and error.endswith(") in zone")):
            leaks.append((street, names, error))
    return leaks


def test_value_is_hidden_after_the_encoders_of_python():
    assert list_leaks(PYTHON_ENCODERS, 150) == []


@pytest.mark.long("dead_letters")
@pytest.mark.programs
def test_value_is_hidden_after_the_encoders_of_both_languages():
    command = [find_program("node"), str(tools.HERE / "encoders.mjs")]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1) as node:

        def encode(name, text):
            assert node.stdin and node.stdout
            node.stdin.write(json.dumps([name, text]) + "\n")
            return json.loads(node.stdout.readline())

        leaks = list_leaks(PYTHON_ENCODERS | {name: partial(encode, name) for name in NODE_ENCODERS}, 2_000)
    assert not leaks, f"{len(leaks)} leak, such as {leaks[:5]}"


def write_table(fields, delimiter):
    table = io.StringIO()
    csv.writer(table, delimiter=delimiter).writerows([fields, fields.values()])
    return table.getvalue().encode()


BODIES: dict[str, Any] = {
    "form": lambda fields: urlencode(fields).encode(),
    "nested form": lambda fields: urlencode({f"customer[{name}]": text for name, text in fields.items()}).encode(),
    "form in Latin-1": lambda fields: urlencode(fields, encoding="latin-1").encode(),
    "JSON in a form": lambda fields: urlencode({"payload": json.dumps(fields)}).encode(),
    "form in JSON": lambda fields: json.dumps({"body": urlencode(fields)}).encode(),
    "multipart": lambda fields: encode_multipart_formdata(fields)[0],
    "yaml": lambda fields: yaml.safe_dump({"customer": fields}).encode(),
    "properties": lambda fields: "\n".join(f"customer.{name} = {text}" for name, text in fields.items()).encode(),
    "repr": lambda fields: repr(fields).encode(),
    "csv": partial(write_table, delimiter=","),
    "csv with semicolons": partial(write_table, delimiter=";"),
    "pickle": pickle.dumps,
}


@pytest.mark.parametrize("kind", BODIES)
@pytest.mark.parametrize("street", ["Müller's Way 5, Flat 2", "The Very Long Avenue of the Republic 1500"])
def test_value_of_any_kind_of_body_is_hidden(kind, street):
    mask = bind(BODIES[kind]({"zone": "north", "street": street, "order": "A-1"}))
    assert mask.redact(f"No route to {street} in north") == f"No route to {HIDDEN} in north"


def test_text_with_too_many_layers_is_hidden_as_a_whole():
    assert bind(b'{"customer": {"street": "Main Street"}}').redact("Main%" + "25" * 500 + "20Street, 7") == HIDDEN
