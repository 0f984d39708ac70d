"""Pasted curl commands and JSON. A planted secret and a validator are the judges."""

import json
import shlex

import jsonschema
import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.document.pasted import UnreadableText, curl, json_bodies

URL = "https://api.example.com/refunds"
SECRET = "planted9value"


@pytest.mark.parametrize(
    "command",
    [
        f"""curl -X POST {URL} -H 'Content-Type: application/json' -d '{{"note": "a b"}}'""",
        f"""$ curl -sSL -XPOST '{URL}' \\\r\n  --data-raw $'{{"note":\\n"a b"}}' | jq .""",
        f"""curl --request=post --url {URL} --json '{{"note": "a b"}}'""",
        f"""curl ^"{URL}^" ^\n  --data-raw ^"^{{^\\^"note^\\^":^\\^"a b^\\^"^}}^\"""",
        f"""curl.exe {URL} `\n -d "{{\\"note\\": \\"a b\\"}}\"""",
        f"curl {URL} -d ‘{{“note”: “a b”}}’",
        f"curl {URL} -d note=a+b",
    ],
)
def test_a_command_is_read_as_shells_and_browsers_write_it(command):
    fields = curl.read_operation(command).fields
    assert (fields["method"], fields["path"], json.loads(fields["request_example"])) == ("POST", URL, {"note": "a b"})


@pytest.mark.parametrize(
    "arguments",
    [
        *(
            [URL, option, f"ann:{SECRET}"]
            for option in ("-u", "--user", "-b", "--oauth2-bearer", "--proxy-pass", "-su")
        ),
        *([URL, "-H", f"{name}: {SECRET}"] for name in ("authorization", "X-Api-Key", "Cookie", "X-Acme")),
        [URL, f"-uann:{SECRET}"],
        [URL, f"--unknown={SECRET}"],
        [f"{URL}?code={SECRET}#{SECRET}"],
        [URL.replace("//", f"//ann:{SECRET}@")],
        [URL, "-G", "-d", f"token={SECRET}"],
        [URL, "-d", f"client_secret={SECRET}"],
        [URL, "-F", f"password={SECRET}"],
        [URL, "-d", json.dumps({"user": [{"credentials": {"value": SECRET}}]})],
        [URL, "-d", f"<key>{SECRET}</key>"],
    ],
)
def test_no_credential_is_taken(arguments):
    operation = curl.read_operation(shlex.join(["curl", *arguments]))
    assert operation.fields["path"] == URL
    assert SECRET not in repr(operation)


@given(st.lists(st.sampled_from(["-H 'Accept: */*'", "-d a=1", "-X PUT", "-s", "--compressed", "\\\n"])), st.data())
def test_the_url_is_found_at_any_place_among_the_options(words, choices):
    words.insert(choices.draw(st.integers(0, len(words))), shlex.quote(URL))
    assert curl.read_operation("curl " + " ".join(words)).fields["path"] == URL


@given(st.lists(st.sampled_from(["-H", "-d", "-X", "--url", "'", '"', "$'\\x", "\\", "^", "[", ":", URL, " ", "\n"])))
def test_a_garbled_command_is_read_or_refused_with_a_reason(words):
    try:
        operation = curl.read_operation("curl " + "".join(words))
    except UnreadableText as error:
        assert str(error)  # noqa: PT017 - both outcomes are right
    else:
        assert "://" in operation.fields["path"]


@given(
    st.recursive(
        st.none() | st.booleans() | st.integers(-9, 9) | st.just(1.5) | st.just("a"),
        lambda bodies: st.lists(bodies, max_size=3) | st.dictionaries(st.sampled_from("abc"), bodies),
    )
)
def test_an_example_is_valid_for_its_inferred_schema(body):
    jsonschema.validate(body, json.loads(json_bodies.infer_schema(json.dumps(body))))
