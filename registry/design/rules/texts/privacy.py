"""Personal data and secrets: what schemas carry, what examples give away, what must never be in a record."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Any

from ...definitions import schema_traversal, schemas
from ...definitions.bodies import WITH_JSON, get_body
from ...record import DesignRecord, pointers
from ...record.base import Part
from ...record.contracts import Definition
from ...record.findings import Finding, Severity
from ...secret_text import ADDRESS_SECRET, SECRET, has_iban
from ..base import About, RuleResults, Scope, rule

PERSONAL = re.compile(
    r"e[-_]?mail|phone|mobile|birth|\bdob\b|\bssn\b|social_?security|passport|tax_?id|iban|account_?number|"
    r"card_?number|\bpan\b|cvv|cvc|first_?name|last_?name|full_?name|surname|street|postal|zip_?code|"
    r"ip_?address|password|gender|religion|diagnosis|salary",
    re.IGNORECASE,
)
PERSONAL_IDS = re.compile(r"tax_?id|passport|\bssn\b|social_?security|gender|religion|diagnosis", re.IGNORECASE)
"""Any other ID only refers to data that is stored elsewhere, as email_id does."""
_REFERENCE = re.compile(r"[-_](?:ids?|uuid)$", re.IGNORECASE)
MARKS = ("x-pii", "x-masked", "x-encrypted", "x-tokenized", "x-classification")
SECRET_RULE = "secret-in-record"  # noqa: S105 - the code of a rule
DESCRIPTION_RULE = "secret-in-description"
ATTACHMENT_RULE = "secret-in-attachment"
PLACEHOLDER_FIX = "Write a placeholder such as <token>."
DRAFT_FIX = f"{PLACEHOLDER_FIX} If it is real, change it too, because others can read drafts."
SAFE_DOMAINS = re.compile(r"(?:^|[.@])(?:example(?:\.(?:com|org|net))?|test|invalid|localhost)$", re.IGNORECASE)
_ROUTING_KEY = re.compile(r"[0-9a-f]{32}|R[0-9A-Z]{31}")
_MAIL = re.compile(r"[A-Za-z0-9._%+-]{1,64}@((?:[A-Za-z0-9-]{1,63}\.){1,8}[A-Za-z]{2,20})")
_CARD = re.compile(r"(?<!\d)\d(?:[ -]?\d){12,18}(?!\d)")
_PROTO_FIELD = re.compile(r"\s*(?:repeated |optional |required )?\s*[\w.<>, ]{1,200}?\s(\w{1,100})\s*=\s*\d")
_GRAPHQL_FIELD = re.compile(r"\s*(\w{1,100})\s*(?:\([^)]{0,300}\))?\s*:\s*[\w\[]")
_NOTE = re.compile(r"\s*(?://|/?\*|#|\"|')")
_MARKED = re.compile(r"\bpii\b|personal|mask|encrypt|tokeni[sz]|redact|sensitive", re.IGNORECASE)
_TEST_CARDS = ("4242424242424242", "4111111111111111", "5555555555554444", "378282246310005")


@rule("personal-data-unmarked", Severity.WARNING, "Unmarked personal data", on=WITH_JSON)
def check_personal_data_unmarked(scope: Scope[Part]) -> RuleResults:
    """Events and request bodies also end up in logs, dead letters and test data. Fields with personal data must be
    marked, so that they can be masked and deleted there.

    Bad: {"properties": {"email": {"type": "string"}}}. Good: {"properties": {"email": {"type": "string", "x-pii":
    "masked in logs"}}}.

    Add x-pii to the property and state how it is protected, or send an ID instead.
    """
    body = get_body(scope.part)
    if body.schema is None or schemas.read(body.schema).problem:
        return
    unmarked_names = dict.fromkeys(
        name
        for name, subschema in schema_traversal.iter_properties(schemas.read(body.schema).value)
        if _is_unmarked_personal(name, subschema)
    )
    for name in unmarked_names:
        yield (
            body.schema_field,
            About(name[:60], "looks like personal data and is not marked."),
            'Add "x-pii": "masked in logs" or the like to its property, or send an ID instead.',
        )


def _is_unmarked_personal(name: str, schema: Any) -> bool:
    if isinstance(schema, dict) and ({*MARKS} & set(schema) or schema.get("writeOnly") is True):
        return False
    return _is_personal(name)


def _is_personal(name: str) -> bool:
    words = re.sub(r"(?<=[a-z])(?=[A-Z])", "_", name)
    if _REFERENCE.search(words):
        return PERSONAL_IDS.search(words) is not None
    return PERSONAL.search(words) is not None


@rule("personal-data-example", Severity.WARNING, "Personal data in an example", on=WITH_JSON)
def check_personal_data_example(scope: Scope[Part]) -> RuleResults:
    """Design records are read by many people, exported and kept for years. An e-mail address or card number copied from
    production stays in every version.

    Bad: anna.smith@gmail.com. Good: anna@example.com. Bad: a card number that passes its check digit. Good: 4242 4242
    4242 4242.

    Replace it with made-up data.
    """
    body = get_body(scope.part)
    text = (body.example or "")[: schemas.MAX_SIZE]
    for description in dict.fromkeys(_find_real_data(text)):
        yield body.example_field, f"Contains {description}.", "Replace it with made-up data, such as anna@example.com."


def _find_real_data(text: str) -> Iterator[str]:
    for mail in _MAIL.finditer(text):
        if not SAFE_DOMAINS.search(mail[1]):
            yield f"an e-mail address at {mail[1]}"
    for card in _CARD.finditer(text):
        digits = re.sub(r"\D", "", card[0])
        if digits not in _TEST_CARDS and digits[0] in "3456" and _is_card(digits):
            yield f"what looks like a payment card number, ending in {digits[-4:]}"


def _is_card(digits: str) -> bool:
    """Luhn's check: every second digit doubled, the sum divisible by ten."""
    doubled = [int(digit) * (1 + index % 2) for index, digit in enumerate(reversed(digits))]
    return sum(number - 9 if number > 9 else number for number in doubled) % 10 == 0


@rule(SECRET_RULE, Severity.ERROR, "A secret in the record", on=DesignRecord)
def check_secret_in_record(scope: Scope[DesignRecord]) -> RuleResults:
    """Everyone who can sign in can read every design record, and versions are never deleted. Treat a token or key in a
    record as leaked.

    Bad: Authorization: Bearer eyJhbGciOi…, https://user:password@host. Good: Authorization: Bearer <token>.

    Replace it with a placeholder. If the secret was real, replace the secret itself immediately.
    """
    for pointer, text in scope.texts:
        if SECRET.search(text) or (pointer.endswith(".address") and ADDRESS_SECRET.search(text)):
            yield pointer, "Contains what looks like a real key, token or password.", DRAFT_FIX
        elif pointer.endswith(".target") and _ROUTING_KEY.fullmatch(text):
            yield pointer, "Looks like the routing key of a pager.", "Write the service's name, and replace the key."


@rule(DESCRIPTION_RULE, Severity.WARNING, "A secret in an API description", on=DesignRecord)
def check_secret_in_description(scope: Scope[DesignRecord]) -> RuleResults:
    """An imported file is signed as it is, and everyone who can read the integration can download it. Each new or
    changed file is checked.

    Bad: a key that works, in an example or an extension. Good: <token>, or a provider's published sample.

    Remove the key from the file, and import it again. If it is only a sample, say so in the justification.
    """
    contract_names = {contract.name for contract in scope.part.contracts}
    for name, places in scope.catalog.description_secrets if scope.catalog else ():
        path = f"contracts{pointers.format_key_step(name)}" if name in contract_names else "contracts"
        message = f"The API description {name} has what looks like a real key, token or password in {places}."
        yield path, message, "Remove it, and import the file again. If it is real, change it too."


@rule(ATTACHMENT_RULE, Severity.WARNING, "A secret in an attachment", on=DesignRecord)
def check_secret_in_attachment(scope: Scope[DesignRecord]) -> RuleResults:
    """An attachment is signed as it is, and everyone who can read the integration can download it. Each new or changed
    text file is checked.

    Bad: a configuration file with a key that works. Good: <token>, or a provider's published sample.

    Remove the key from the file, and attach it again. If it is only a sample, say so in the justification.
    """
    places_by_digest = scope.catalog.attachment_secrets if scope.catalog else {}
    for attachment in scope.part.attachments:
        if places := places_by_digest.get(attachment.sha256 or ""):
            path = f"attachments{pointers.format_key_step(attachment.name)}" if attachment.name else "attachments"
            name = attachment.name or "A file"
            message = f"{name} has what looks like a real key, token or password in {places}."
            yield path, message, "Remove it, and attach the file again. If it is real, change it too."


@rule("possible-secret", Severity.HINT, "Possibly a bank account", on=DesignRecord)
def check_possible_secret(scope: Scope[DesignRecord]) -> RuleResults:
    """A signed version is kept for ever, so a customer's bank account in it can only be withheld, not erased.

    Bad: an IBAN with valid check digits. Good: DE00 0000 0000 0000 0000 00.

    Replace it with made-up data.
    """
    for pointer, text in scope.texts:
        if has_iban(text):
            yield pointer, "Contains a valid IBAN.", "If it is someone's account, write 00 as its check digits."


def mark_leaked_secrets(
    findings: Iterable[Finding], record: DesignRecord, kept_records: Iterable[tuple[str, DesignRecord]]
) -> list[Finding]:
    """Return the findings. Those about a secret that one of the `kept_records` has too say to change the secret itself,
    because a placeholder doesn't remove it there. `kept_records` come with their version numbers.
    """
    versions: dict[str, str] = {}
    for version, kept_record in kept_records:
        for _, text in pointers.iter_texts(kept_record):
            versions = dict.fromkeys(_list_secrets(text), version) | versions
    texts = dict(pointers.iter_texts(record))

    def mark(finding: Finding) -> Finding:
        secrets = _list_secrets(texts[finding.path]) if finding.code == SECRET_RULE else []
        version = next((versions[secret] for secret in secrets if secret in versions), None)
        if version is None:
            return finding
        fix = f"Change that password, key or token now: version {version} has it, and is never deleted."
        return replace(finding, fix=f"{fix} {PLACEHOLDER_FIX}")

    return [mark(finding) for finding in findings]


def _list_secrets(text: str) -> list[str]:
    return [match[0] for match in SECRET.finditer(text)]


@rule("personal-data-in-definition", Severity.WARNING, "Unmarked personal data, in a definition", on=Definition)
def check_personal_data_in_definition(scope: Scope[Definition]) -> RuleResults:
    """Data described by .proto sources and GraphQL also ends up in logs and test data. Fields with personal data must
    be marked and state how they are protected.

    Bad: string email = 2; Good: string email = 2 [debug_redact = true]; or a comment “masked in logs” on its line or
    the line above.

    Mark the field, or send an ID instead.
    """
    for name, pattern in (("proto", _PROTO_FIELD), ("graphql", _GRAPHQL_FIELD)):
        for field in _find_unmarked_fields(getattr(scope.part, name) or "", pattern):
            message = About(field[:60], "looks like personal data and is not marked.")
            yield name, message, "Mark it, or send an ID instead."


def _find_unmarked_fields(source: str, pattern: re.Pattern[str]) -> Iterator[str]:
    """Fields that name a person, and neither the rest of their line nor a comment above says how they are kept."""
    comment_above = ""
    for line in source[: schemas.MAX_SIZE].splitlines():
        match = pattern.match(line[:500])
        if match and _is_personal(match[1]) and not _MARKED.search(f"{comment_above} {line[match.end() :]}"):
            yield match[1]
        comment_above = line if _NOTE.match(line) else ""
