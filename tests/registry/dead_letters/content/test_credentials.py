"""Generated credentials are masked without any set-up, whichever real encoders wrote them. Other numbers are not."""

import base64
import gzip
import html
import json
import random
import string
import time
import uuid
from typing import Any
from urllib.parse import quote, quote_plus, urlencode
from xml.etree import ElementTree

import jwt
import pytest
import yaml
from urllib3 import encode_multipart_formdata, make_headers

from registry.dead_letters.content import masking
from registry.dead_letters.content.content_matching import ContentMatcher
from registry.dead_letters.content.masking import HIDDEN, Mask
from registry.dead_letters.content.term_matching import TermMatcher
from registry.dead_letters.decoding import DecodedPayload
from registry.dead_letters.edits import validation
from registry.support.validation import Validator

NAMES = (
    *("password", "dbPassword", "client_secret", "apiKey", "x-api-key", "access_token", "token", "PWD"),
    *("password_confirmation", "password2", "passwordHash", "pass", "db_pass", "checkout_token", "resetToken"),
    *("tokens", "credentials", "security_code", "X-Auth"),
)
ISSUERS = (
    *(("4", 16), ("4", 19), ("51", 16), ("55", 16), ("2221", 16), ("2720", 16), ("34", 15), ("37", 15)),
    *(("36", 14), ("3530", 16), ("6011", 16), ("65", 16), ("62", 19)),
)
HARMLESS_NAMES = (
    "cardId",
    "discard",
    "japan",
    "nextPageToken",
    "continuation_token",
    "total_tokens",
    "boarding_pass",
    "bypass",
)
KEPT = "SO-4711"
ENCODERS: dict[str, Any] = {
    "plain": str,
    "json": json.dumps,
    "repr": repr,
    "quote": quote,
    "quote_plus": quote_plus,
    "html": html.escape,
    "base64": lambda text: base64.b64encode(text.encode()).decode(),
    "gzip": lambda text: base64.b64encode(gzip.compress(text.encode(), mtime=0)).decode(),
}


def write_xml(fields):
    root = ElementTree.Element("order")
    for name, text in fields.items():
        ElementTree.SubElement(root, name).text = text
    return ElementTree.tostring(root, encoding="unicode")


DOCUMENTS: dict[str, Any] = {
    "json": json.dumps,
    "compact json": lambda fields: json.dumps({"data": [fields]}, separators=(",", ":")),
    "json in json": lambda fields: json.dumps({"Message": json.dumps(fields)}),
    "broken json": lambda fields: json.dumps(fields)[:-1],
    "form": urlencode,
    "multipart": lambda fields: encode_multipart_formdata(fields, boundary="part")[0].decode(),
    "yaml": lambda fields: yaml.safe_dump(fields, width=1_000),
    "repr": repr,
    "xml": write_xml,
    "attributes": lambda fields: ElementTree.tostring(ElementTree.Element("order", fields), encoding="unicode"),
}


def draw(chance, length, letters=string.ascii_letters + string.digits):
    return "".join(chance.choices(letters, k=length))


def build_number(chance, prefix, length, *, is_valid=True):
    digits = prefix + draw(chance, length - len(prefix) - 1, string.digits)
    doubled = "".join(str(2 * int(digit)) for digit in digits[::-2])
    check_digit = -sum(map(int, doubled + digits[-2::-2])) % 10
    return digits + str(check_digit if is_valid else (check_digit + chance.randint(1, 9)) % 10)


def build_credential(chance):
    """Return a field's name, its value, and the part that must not be shown."""
    secret = draw(chance, 9) + "7" + draw(chance, 12)
    card = build_number(chance, *chance.choice(ISSUERS))
    visa = build_number(chance, "4", 16)
    grouped = chance.choice(" -").join(visa[start : start + 4] for start in range(0, 16, 4))
    token = jwt.encode({"sub": secret}, jwt.Key.load(secret * 2, "HS256"))
    basic = make_headers(basic_auth=f"shop:{secret}")["authorization"]
    return chance.choice(
        [
            (chance.choice(NAMES), secret, secret),
            (chance.choice(NAMES), f"a{draw(chance, 3, '!#$*/?@^~é')}{secret}", secret),
            ("note", f"sent Bearer {secret} twice", secret),
            ("note", f"sent {basic} twice", basic.split()[1]),
            ("note", f"sent {token} twice", token.rpartition(".")[2]),
            ("url", f"postgres://shop:{secret}@db:5432/shop", secret),
            ("url", f"https://pay.example.com/v1?{urlencode({'api_key': secret, 'page': 2})}", secret),
            ("note", f"Server=db;User Id=shop;Password={secret};Encrypt=true", secret),
            ("note", f"key ghp_{secret} is revoked", secret),
            ("pan", card, card),
            ("note", f"card{card}", card),
            ("note", f"card {grouped} was declined", grouped),
        ]
    )


def build_harmless(chance):
    return chance.choice(
        [
            build_number(chance, *chance.choice(ISSUERS), is_valid=False),
            build_number(chance, chance.choice("1789"), chance.randint(13, 19)),
            build_number(chance, *chance.choice([("4", 13), ("4", 15), ("51", 18), ("37", 16), ("2027", 14)])),
            str(chance.randrange(16 * 10**11, 19 * 10**11) * 10 ** chance.choice([0, 3, 6])),
            f"0.{build_number(chance, '4', 16)}",
            str(uuid.UUID(int=chance.getrandbits(128))),
            draw(chance, 40, "0123456789abcdef"),
        ]
    )


def show(payload, masks=()):
    content = masking.mask_payload(payload, masks)
    return "\n".join([content.body, content.readable, *(header.value for header in content.headers)])


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("kind", DOCUMENTS)
def test_a_credential_in_a_body_is_neither_shown_nor_found(kind):
    chance = random.Random(kind)
    for _ in range(60):
        name, value, secret = build_credential(chance)
        body = DOCUMENTS[kind]({"ref": KEPT, name: value})
        payload = DecodedPayload(body.encode(), (("error", f"Refused ({value}) today"),))
        shown = show(payload)
        assert not any(spelling in shown for spelling in (secret, quote_plus(secret))), body
        assert KEPT in shown and ") today" in shown, body
        assert ContentMatcher(KEPT, Mask(())).matches(payload), body
        assert not ContentMatcher(secret[:12], Mask(())).matches(payload), body
        start = secret[:4] if secret[4] in " -" else secret[:8]
        right, wrong = (TermMatcher(f"{name}=*{guess}*", Mask(())) for guess in (start, "0q0q0q"))
        assert right.examine("", payload) == wrong.examine("", payload), body


@pytest.mark.long("dead_letters")
def test_a_credential_that_only_an_error_has_is_hidden_in_each_encoding():
    chance = random.Random(161)
    for _ in range(600):
        name, value, secret = build_credential(chance)
        kind, encodings = chance.choice(list(DOCUMENTS)), chance.choices(list(ENCODERS), k=2)
        quoted = DOCUMENTS[kind]({"ref": KEPT, name: value})
        for encoding in encodings:
            quoted = ENCODERS[encoding](quoted)
        shown = show(DecodedPayload(b"{}", (("error", f"Refused:\n{quoted}\nin zone 4".encode()),)))
        assert HIDDEN in shown and secret not in shown, (kind, encodings, quoted)
        assert shown.endswith("in zone 4"), (kind, encodings, quoted)


@pytest.mark.parametrize("kind", DOCUMENTS)
def test_order_numbers_timestamps_and_ids_stay(kind):
    chance = random.Random(kind)
    for _ in range(150):
        value = build_harmless(chance)
        body = DOCUMENTS[kind](dict.fromkeys(HARMLESS_NAMES, value))
        payload = DecodedPayload(body.encode(), (("error", f"No order {value}."),))
        assert masking.mask_payload(payload, ()).hidden == (), body


@pytest.mark.parametrize("kind", DOCUMENTS)
def test_an_edit_keeps_the_credential(kind):
    chance = random.Random(kind)
    for _ in range(30):
        name, value, _secret = build_credential(chance)
        body = DOCUMENTS[kind]({"ref": KEPT, name: value, "zone": "north"}).encode()
        shown = masking.mask_payload(DecodedPayload(body), ()).body
        assert HIDDEN in shown
        typed, validator = validation.normalize_text(shown.replace(KEPT, "SO-1")), Validator()
        assert validation.clean_body(validator, body, typed, Mask(()), False) == body.replace(KEPT.encode(), b"SO-1")
        assert not validator.problems


@pytest.mark.parametrize(
    ("body", "old", "new"),
    [
        ("user=ann&password=hunter22", HIDDEN, HIDDEN[1:]),
        ("user=ann&password=hunter22", HIDDEN, f"{HIDDEN}x"),
        ("user=ann&password=hunter22", "ann", HIDDEN),
        ("a: password=hunter22 b: password=hunter33 ", "a:", "c:"),
        ('{"url": "redis://:hunter22@db"}', HIDDEN, HIDDEN[1:]),
        ('{"url": "redis://:hunter22@db"}', f"redis://{HIDDEN}@db", HIDDEN),
        ('{"password": "hunter22"}', "password", "note"),
    ],
)
def test_an_edit_is_refused_if_dots_no_longer_stand_for_one_value(body, old, new):
    typed, validator = masking.mask_payload(DecodedPayload(body.encode()), ()).body.replace(old, new), Validator()
    validation.clean_body(validator, body.encode(), typed, Mask(()), False)
    assert validator.problems


@pytest.mark.parametrize(
    "error",
    [
        "Invalid password: must have 8 characters",
        "Failed to refresh token: 401 Unauthorized",
        "No token: https://login.example.com/v2/token is down",
        "Unexpected token: '}' at 1:7",
        "Basic authentication failed, and a Bearer challenge followed",
        "Login(user=ann, password=null), Login(password=****)",
        "update users set password=$1 where id=$2",
        'Sent {"site":"https://example.com","to":"ann@example.com"}',
        "at com.shop.PasswordService.checkPassword(PasswordService.java:42)",
        "To DE89 4111 1111 1111 1111 00",
    ],
)
def test_an_error_about_credentials_stays_readable(error):
    assert masking.mask_payload(DecodedPayload(b"", (("error", error),)), ()).headers[0].value == error


@pytest.mark.parametrize("masks", [(), ("email",)])
def test_only_the_match_is_hidden(masks):
    kept = {"hasPassword": True, "secret": "", "authorization": {"amount": 737}, "queue": "orders"}
    fields = {"cvv": 737, "pan": 4111111111111111, "url": "amqp://orders:orders@mq/", "pwd": {"string": "x"}}
    headers = (("Cookie", b"id=1"), ("error", "Sent Cookie: a=1; b=2 to orders"))
    content = masking.mask_payload(DecodedPayload(json.dumps(kept | fields).encode(), headers), masks)
    hidden = {"cvv": HIDDEN, "pan": HIDDEN, "url": f"amqp://{HIDDEN}@mq/", "pwd": {"string": HIDDEN}}
    assert json.loads(content.body) == kept | hidden
    assert [header.value for header in content.headers] == [HIDDEN, f"Sent Cookie: {HIDDEN} to orders"]
    assert content.hidden == ("body/cvv", "body/pan", "body/url", "body/pwd/string", "headers/Cookie", "headers/error")


def test_bytes_are_hidden_only_if_they_have_a_match():
    bodies = (b"\xff\x104111111111111111\x00", b"\xff\x104111111111111112\x00")
    assert [masking.mask_payload(DecodedPayload(body), ()).form for body in bodies] == ["hidden", "bytes"]


@pytest.mark.parametrize("encoding", ["latin-1", "utf-16", "utf-16-be"])
def test_a_credential_is_found_in_other_character_sets_and_among_binary_data(encoding):
    noise = random.Random(encoding).randbytes(1_000_000)
    text = '\nNote for Zoë: password="éb7Kq92x"\n'.encode(encoding)
    started = time.process_time()
    forms = [masking.mask_payload(DecodedPayload(body), ()).form for body in (text, noise + text, noise)]
    assert forms == ["hidden", "hidden", "bytes"]
    assert time.process_time() - started < 4


@pytest.mark.parametrize("part", ["password", 'token:"', "<pwd>", "secret: a", "cookie=a=", "4111 ", "Bearer ", "://a"])
def test_a_repetitive_text_takes_no_quadratic_time(part):
    started = time.process_time()
    masking.mask_payload(DecodedPayload(part.encode() * (100_000 // len(part))), ())
    assert time.process_time() - started < 5


@pytest.mark.parametrize("kind", DOCUMENTS)
def test_a_card_of_any_brand_is_hidden_if_its_field_says_so(kind):
    chance = random.Random(kind)
    for name in ("cardNumber", "card_no", "creditCard", "PAN", "maskedPan", "cc-number", "Kartennummer"):
        for prefix, length in (("6759", 16), ("5018", 12), ("2200", 16), ("636368", 16), ("9792", 16), ("1", 15)):
            number, wrong_number = (build_number(chance, prefix, length, is_valid=valid) for valid in (True, False))
            body = DOCUMENTS[kind]({"ref": KEPT, name: number})
            shown = show(DecodedPayload(body.encode(), (("error", f"Refused {number} today"),)))
            assert number not in shown and KEPT in shown, body
            assert wrong_number in show(DecodedPayload(body.replace(number, wrong_number).encode(), ())), body


@pytest.mark.parametrize("fields", [{"card": {"number": 6759649826438453}}, {"cards": ["6759 6498 2643 8453"]}])
def test_a_card_is_hidden_as_a_number_and_in_groups(fields):
    assert "8453" not in show(DecodedPayload(json.dumps(fields).encode(), ()))


@pytest.mark.parametrize(
    "address",
    [
        "https://shop.blob.core.windows.net/in/a.pdf?sp=r&sv=2024-11-04&sig={}%3D",
        "https://shop.s3.amazonaws.com/a.pdf?X-Amz-Expires=60&X-Amz-Signature={}",
        "https://storage.googleapis.com/shop/a.pdf?X-Goog-Signature={}",
        "https://d1.cloudfront.net/a.pdf?Expires=1&Signature={}~_",
        "https://hooks.slack.com/services/T024BE7LD/B024BE7LH/{}",
        "https://hooks.zapier.com/hooks/catch/123456/{}/",
        "https://discord.com/api/webhooks/1029384756102938475/{}-a_b",
        f"https://shop.webhook.office.com/webhookb2/{uuid.UUID(int=1)}@{uuid.UUID(int=2)}/IncomingWebhook/{{}}/1",
        "https://chat.shop.example/hooks/{}",
    ],
)
@pytest.mark.parametrize("kind", ["json", "form", "xml"])
def test_an_address_that_gives_access_keeps_only_its_host(address, kind):
    secret = "q7Xw2LmN9pRs4TuV8yZa3BcD"
    shown = show(DecodedPayload(DOCUMENTS[kind]({"link": address.format(secret)}).encode(), ()))
    assert secret not in shown and address.split("/")[2] in shown


@pytest.mark.large_input
@pytest.mark.parametrize("part", ["hooks/", "hook.", "hook/a-", "&sig=", "card 1111 ", "1111 ", "<p "])
def test_repeated_beginnings_take_linear_time(part):
    body = json.dumps({"note": f"<p>{part * (100_000 // len(part))}</p>"}).encode()
    assert masking.mask_payload(DecodedPayload(body, ()), ["email"]).form == "json"


@pytest.mark.parametrize(
    ("note", "is_shown"),
    [
        ("<p>Please ring twice</p>", True),
        ('<!DOCTYPE html><html><body><a href="/help">Your email is on its way</a><br/></body></html>', True),
        ("<p>Write to pat@example.org</p>", False),
        ("<p>Write to <b>pat</b>@example.org</p>", False),
        ("<p><email>sam@example.org</email></p>", False),
        ('<a href="/stop?email=sam@example.org">Stop</a>', False),
        ("<pre>{&quot;email&quot;: &quot;sam@example.org&quot;}</pre>", False),
        ("<order><id>1</id></order>", False),
    ],
)
def test_html_is_only_hidden_if_it_has_something_masked(note, is_shown):
    body = json.dumps({"customer": {"email": "pat@example.org"}, "note": note}).encode()
    shown = json.loads(masking.mask_payload(DecodedPayload(body, ()), ["customer.email"]).body)
    assert shown["note"] == (note if is_shown else HIDDEN)


@pytest.mark.parametrize(
    ("markup", "is_shown"),
    [
        ('<html><head><meta name="viewport" content="width=device-width"></head><body>Hi</body></html>', True),
        ('<form><label for="name">Name</label><input type="text" name="name"></form>', True),
        ("<form><input name=coupon value=SPRING><button name='send'>Send</button></form>", True),
        ('<div><p class="note">Thanks</p></div>', True),
        ('<form><input value="Sam Roe" name="customer[name]"></form>', False),
        ('<form><input value="a > b" id="note"></form>', False),
        ('<form><textarea name="note">Ring twice</textarea></form>', False),
        ('<head><meta name="note" content="Ring twice"></head>', False),
        ('<div><p name="Sam Roe">Hi</p></div>', False),
        ('<div><p data-name="Sam Roe">Hi</p></div>', False),
        ('<div><a href="/stop?a=1&amp;name=Sam">Stop</a></div>', False),
        ('<div><p class="note">Dear Pat Doe</p></div>', False),
    ],
)
def test_htmls_own_attributes_are_no_masked_fields(markup, is_shown):
    body = json.dumps({"customer": {"name": "Pat Doe"}, "html": markup, "layout": "viewport"}).encode()
    shown = json.loads(masking.mask_payload(DecodedPayload(body, ()), ["customer.name", "note"]).body)
    assert (shown["html"], shown["layout"]) == (markup if is_shown else HIDDEN, "viewport")


@pytest.mark.parametrize("separator", " -.\u00a0\u2009\u202f\u2011\u2013\u3000")
@pytest.mark.parametrize(
    ("name", "number"),
    [("text", "4111 1111 1111 1111"), ("text", "3782 822463 10005"), ("card", "6759 6498 2643 8453")],
)
def test_a_card_is_hidden_whatever_separates_its_groups(name, number, separator):
    body = json.dumps({name: number.replace(" ", separator)}).encode()
    assert json.loads(masking.mask_payload(DecodedPayload(body, ()), ()).body) == {name: HIDDEN}
