"""Contracts: authentication, idempotency, operations, the error table, and what each protocol needs."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator

from ...phrases import join_words
from ...record import DesignRecord, labels, pointers
from ...record.base import Part, format_duration, to_seconds
from ...record.contracts import Authentication, BaseUrl, Contract, Operation
from ...record.derived_values import list_named_operations
from ...record.documents import dump
from ...record.error_rows import ASK_FOR_RETRY, ErrorRow
from ...record.findings import Repair, Severity
from ...record.protocols import SCHEMES, get_traits
from ...record.repeats import UNSAFE_METHODS
from ...record.testing import Pact
from ..base import About, MergedResults, RuleResults, Scope, merged_rule, rule
from ..completeness import CRITICALITIES
from ..repairs import set_value
from ..standard_rows import is_standard_refresh

DAY = 86_400
YEAR = 366 * DAY
EXPECTED_ERRORS = (400, 401, 403, 429, 500, 503)
_LOOPBACK = re.compile(r"localhost|127\.|\[::1\]")
RETRYABLE = (401, 408, 409, 423, 425, 429)

FIXED_CREDENTIALS = ("api_key", "basic", "mtls", "hmac_signature", "ssh_key", "none")


@rule("protocol-unfit", Severity.WARNING, "The protocol does not fit the type", on=Contract)
def check_protocol_mismatch(scope: Scope[Contract]) -> RuleResults:
    """The type of the integration determines which fields are required. If the type is wrong, the wrong fields are
    checked.

    Bad: type synchronous, protocol file. Good: type file-based, protocol file; or bidirectional where there is both.

    Correct the type or the protocol.
    """
    kind = scope.record.overview.type
    protocol = scope.part.protocol
    traits = scope.part.traits
    if kind and protocol and traits.is_indirect and kind not in (traits.usual_type, "bidirectional"):
        kind_name, protocol_name = labels.format_choice(kind).lower(), labels.format_choice(protocol)
        yield (
            "protocol",
            f"The integration is {kind_name}, but the protocol is {protocol_name}.",
            "Correct one of the two.",
        )


@rule("type-differs", Severity.HINT, "The type leaves out calls or messages", on=DesignRecord)
def check_type_differs(scope: Scope[DesignRecord]) -> RuleResults:
    """Lists, filters and approval rules go by the type. It gets out of date when an integration of calls gains events,
    or the other way round.

    Bad: type synchronous, with a REST contract and an event. Good: type bidirectional.

    Correct the type.
    """
    record = scope.record
    if record.overview.type == "file_based" or not record.unstated_types:
        return
    [kind] = record.unstated_types
    has_calls = any(contract.traits.usual_type == "synchronous" for contract in record.contracts)
    has_messages = record.events or record.topics or any(contract.protocol == "amqp" for contract in record.contracts)
    right_type = "bidirectional" if has_calls and has_messages else kind
    content = "calls" if kind == "synchronous" else "messages"
    label = labels.format_choice(right_type)
    repair = set_value(f"Make it {label.lower()}", "/overview.type", right_type)
    message = f"The type is {labels.format_choice(record.overview.type or '')}, but the record has {content}."
    yield "overview.type", message, f"Choose {label}.", repair


@rule("file-contract-missing", Severity.WARNING, "File-based without a file contract", on=DesignRecord)
def check_file_contract_missing(scope: Scope[DesignRecord]) -> RuleResults:
    """A file-based integration needs a contract with the protocol “file”, which states the file name pattern, format,
    location and schedule.

    Bad: type file-based with one REST contract. Good: type file-based with a contract for files.

    Add the contract, or correct the type.
    """
    record = scope.record
    protocols = {contract.protocol for contract in record.contracts}
    if record.overview.type == "file_based" and record.contracts and not protocols & {"file", None}:
        message = "The integration is file-based, but has no contract for files."
        yield "contracts", message, "Add one with the protocol file."


@rule("protocol-unchecked", Severity.HINT, "A protocol whose details are not checked", on=Contract)
def check_protocol_unchecked(scope: Scope[Contract]) -> RuleResults:
    """For SOAP, databases and other protocols, the registry doesn't read the definition, so it can't check it, compare
    it or test the provider. SDKs and proxies only apply settings to calls over HTTP and gRPC, which includes SOAP.

    Example: a contract for HL7 over MLLP.

    Describe the details in a note, or attach the WSDL or the schema. Reviewers then see when they change.
    """
    protocol = scope.part.protocol
    if protocol == "soap":
        yield "protocol", "SOAP operations and faults are not checked or compared.", "Attach the WSDL."
    elif scope.part.traits.is_free_form:
        message = "The details of this protocol are not checked or compared, and no proxy applies its settings."
        yield "protocol", message, "Describe them in a note."


@rule("contract-more-critical", Severity.ERROR, "A contract that demands more than its integration", on=Contract)
def check_contract_more_critical(scope: Scope[Contract]) -> RuleResults:
    """Approval rules, overrides and review dates go by the criticality of the integration, so no contract can have a
    higher one.

    Bad: a critical contract in a low integration. Good: a low contract in a critical integration.

    Raise the criticality of the integration, and state the lower one on its other contracts.
    """
    contract_level, integration_level = scope.part.criticality, scope.record.overview.criticality
    if integration_level and contract_level in CRITICALITIES[: CRITICALITIES.index(integration_level)]:
        message = f"The contract is {contract_level}, but the integration is {integration_level}."
        repair = set_value(f"Make the integration {contract_level}", "/overview.criticality", contract_level)
        yield "criticality", message, f"Make the integration {contract_level}.", repair


@merged_rule("The same system on both sides", on=(Contract, Pact), errors="same-system-twice pact-one-side")
def check_same_system_twice(scope: Scope[Part]) -> MergedResults:
    """A contract or a Pact is between two systems. If both are the same, no one signs or tests for the other side.

    Bad: consumer order-service, provider order-service. Good: consumer order-service, provider payment-service.

    Correct one of them.
    """
    sides = scope.part
    assert isinstance(sides, Contract | Pact)
    if sides.consumer is not None and sides.consumer == sides.provider:
        code = "pact-one-side" if isinstance(sides, Pact) else "same-system-twice"
        message = f"{scope.name_system(sides.consumer)} is both consumer and provider."
        yield code, "provider", message, "Name the other system."


@merged_rule(
    "The idempotency header is stated in conflicting ways",
    on=Contract,
    warnings="idempotency-header-twice idempotency-header-unstated idempotency-header-unsent idempotency-denied",
)
def check_idempotency_header(scope: Scope[Contract]) -> MergedResults:
    """Libraries read the header's name from the contract, and the key only protects calls that contain it. If the
    contract and its operations disagree, the provider doesn't find the key, and a retry can cause a second payment.

    Bad: Idempotency-Key in the contract, and X-Idempotency-Key or none among an operation's headers. Good: the same
    name in both. Bad: idempotent: no, with a header. Good: idempotent: yes with the header, or no without.

    Use one name everywhere. Idempotency-Key is the name in the IETF draft.
    """
    header, path = scope.part.idempotency_header, "idempotency_header"
    names = list(dict.fromkeys(_iter_idempotency_headers(scope.part)))
    if header is None:
        if names and scope.part.idempotent is not False:
            message = f"An operation sends {join_words(names)}, but the contract names no idempotency header."
            repair = set_value(f"Use {names[0]}", path, names[0])
            yield "idempotency-header-unstated", path, message, f"State {names[0]}.", repair
        return
    for name in names:
        if name.lower() != header.lower():
            message = f"The contract says {header}, an operation says {name}."
            yield "idempotency-header-twice", path, message, "Use one name.", _rename_headers(scope.part, name)
    decided_names = {policy.operation for policy in scope.part.policy.operations if policy.idempotent is False}
    steps = pointers.list_item_steps(scope.part.operations)
    for step, operation in zip(steps, list_named_operations(scope.part), strict=True):
        if operation.name in decided_names:
            continue
        sent = [(sent_header.name or "").lower() for sent_header in operation.headers]
        sends_key = header.lower() in sent or any("idempotency" in name for name in sent)
        if operation.method in UNSAFE_METHODS and sent and not sends_key:
            claim = About(operation.name, f"does not send {header}.")
            headers = [*dump(operation.headers), {"name": header}]
            repair = set_value(f"Send {header}", f"operations{step}.headers", headers)
            yield "idempotency-header-unsent", path, claim, f"Add {header} to its headers.", repair
    if scope.part.idempotent is False:
        message = f"Marked as not idempotent, but {header} is the idempotency header."
        yield "idempotency-denied", "idempotent", message, "Correct one of the two."


def _rename_headers(contract: Contract, old_name: str) -> Repair:
    """Let the operations send the contract's idempotency header instead of this one."""
    values = []
    for pointer, part in pointers.walk(contract):
        if isinstance(part, Operation) and any(header.name == old_name for header in part.headers):
            headers = {}
            for header in part.headers:
                name = contract.idempotency_header if header.name == old_name else header.name
                headers[name] = dump(header) | {"name": name}
            values.append((f"{pointer}.headers", list(headers.values())))
    return Repair(f"Use {contract.idempotency_header} everywhere", tuple(values))


def _iter_idempotency_headers(contract: Contract) -> Iterator[str]:
    for operation in contract.operations:
        for header in operation.headers:
            if header.name and "idempotency" in header.name.lower():
                yield header.name


@merged_rule("Weak authentication", on=Authentication, warnings="authentication-none", hints="authentication-basic")
def check_weak_authentication(scope: Scope[Authentication]) -> MergedResults:
    """Without authentication, anyone on the network can call the provider, also on a private one. Basic authentication
    sends a password that doesn't expire with every call, so it can end up in proxies and logs.

    Bad: none, or basic. Good: mutual TLS or OAuth 2 client credentials.

    Use tokens or mutual TLS, or explain when you submit why none is needed.
    """
    if scope.part.type == "none":
        fix = "Choose a method, or explain why none is needed."
        yield "authentication-none", "type", "Calls are not authenticated.", fix
    if scope.part.type == "basic":
        yield "authentication-basic", "type", "The password is sent with every call.", "Prefer tokens or mutual TLS."


@rule("authentication-header", Severity.WARNING, "The header does not fit the method", on=Authentication)
def check_authentication_header(scope: Scope[Authentication]) -> RuleResults:
    """JWTs and OAuth tokens are sent as Authorization: Bearer. An API key is sent in a separate header, which must be
    named.

    Bad: bearer JWT in X-Token. Good: Authorization: Bearer <token>. Bad: API key without a header. Good: X-API-Key.

    State the header that matches the method.
    """
    auth = scope.part
    bears_token = auth.type in ("bearer_jwt", "oauth2_client_credentials")
    if bears_token and auth.header and not re.match(r"authorization\s*(:\s*bearer|$)", auth.header, re.IGNORECASE):
        yield "header", f"Bearer tokens are not sent in {auth.header}.", "Write Authorization: Bearer <token>."
    if auth.type == "api_key" and auth.header is None:
        yield "header", "The API key's header is not stated.", "Name it, such as X-API-Key."


@rule("bearer-header-unused", Severity.HINT, "A Bearer header without a token", on=Authentication)
def check_bearer_header_unused(scope: Scope[Authentication]) -> RuleResults:
    """A header that remains from another method tells developers to send a token that doesn't exist.

    Bad: Basic with Authorization: Bearer <token>. Good: Authorization: Basic <credentials>.

    Correct the header, or remove it.
    """
    auth = scope.part
    methods = {auth.type, auth.second_type} - {None}
    if methods and methods <= {"basic", "mtls", "ssh_key", "none"} and "bearer" in (auth.header or "").lower():
        yield "header", "This method sends no Bearer token.", "Correct the header, or remove it."


@merged_rule("Long-lived credentials", on=Authentication, warnings="rotation-slow token-outlives-key token-long-lived")
def check_lifetimes(scope: Scope[Authentication]) -> MergedResults:
    """Anyone who finds a key or a token can use it until it is replaced or expires. If tokens are valid for longer than
    a key, they are refused early, or the old key must stay valid and replacing it has no effect.

    Bad: keys change every 730 days, tokens are valid for 30 days. Good: every 90 days, and for an hour.

    Replace keys at least once a year, ideally automatically, and let tokens live for hours at most.
    """
    period, lifetime = scope.part.rotation_period, scope.part.token_lifetime
    if period is not None and to_seconds(period) > YEAR:
        message = f"Credentials change every {format_duration(period)}."
        yield "rotation-slow", "rotation_period", message, "Change them every 90 days."
    if period is not None and lifetime is not None and to_seconds(lifetime) >= to_seconds(period):
        message = f"A token lives for {format_duration(lifetime)}, but keys change every {format_duration(period)}."
        fix = f"Use much less than {format_duration(period)}, such as an hour."
        yield "token-outlives-key", "token_lifetime", message, fix
    if lifetime is not None and to_seconds(lifetime) > DAY:
        message = f"A leaked token works for up to {format_duration(lifetime)}."
        yield "token-long-lived", "token_lifetime", message, "Use a day at most, such as an hour."


@rule("plain-http", Severity.WARNING, "Credentials over plain HTTP", on=Contract)
def check_plain_http(scope: Scope[Contract]) -> RuleResults:
    """With http://, anyone on the network path can read the token and change the response.

    Bad: http://payments.example.com. Good: https://payments.example.com. On localhost plain HTTP is fine.

    Use https, wss or amqps. Plain HTTP is allowed for localhost.
    """
    contract = scope.part
    steps = pointers.list_item_steps(contract.base_urls)
    addresses = [
        (f"base_urls{step}.url", base_url.url) for step, base_url in zip(steps, contract.base_urls, strict=True)
    ]
    for field, url in (*addresses, ("authentication.token_endpoint", contract.authentication.token_endpoint)):
        scheme, _, rest = (url or "").partition("://")
        if url and f"{scheme}s" in SCHEMES and not _LOOPBACK.match(rest):
            yield field, About(url[:200], "is not encrypted."), f"Use {scheme}s://."


@rule("base-url-form", Severity.ERROR, "A base URL without its protocol's scheme", on=BaseUrl)
def check_base_url_form(scope: Scope[BaseUrl]) -> RuleResults:
    """Only gRPC names a server by host and port alone. Other clients need to know whether to use TLS.

    Bad: REST at payments.example.com:8443. Good: https://payments.example.com:8443.

    Start the address with https:// or http://. A WebSocket takes wss:// or ws://, and AMQP amqps:// or amqp://.
    """
    url, protocol = scope.part.url, scope.contract.protocol
    if not url or not protocol:
        return
    schemes = scope.contract.traits.schemes or get_traits(None).schemes
    encrypted, plain, *_ = prefixes = tuple(f"{scheme}://" for scheme in schemes)
    fix = f"Start with {encrypted} or {plain}."
    if "://" in url and not url.startswith(prefixes):
        yield "url", f"{url.partition(':')[0]}:// doesn't fit the protocol {labels.format_choice(protocol)}.", fix
    elif "://" not in url and protocol != "grpc":
        scheme = plain if _LOOPBACK.match(url) else encrypted
        repair = set_value(f"Add {scheme}", "url", scheme + url)
        yield "url", About(url[:200], "is not a URL."), fix, repair


@rule("base-url-shared", Severity.WARNING, "Two environments share one address", on=Contract)
def check_base_url_shared(scope: Scope[Contract]) -> RuleResults:
    """If staging calls the production address, tests make real payments.

    Bad: staging and production both at https://payments.example.com. Good: staging at
    https://payments.staging.example.com.

    Give each environment its own URL.
    """
    counts = Counter(base_url.url.rstrip("/").lower() for base_url in scope.part.base_urls if base_url.url)
    for url, count in counts.items():
        if count > 1:
            yield "base_urls", f"{count} environments use {url}.", "Give each environment its own URL."


@rule("settings-undistinguished", Severity.HINT, "Same settings in test environments and production", on=Contract)
def check_settings_undistinguished(scope: Scope[Contract]) -> RuleResults:
    """Limits, timeouts and breakers are designed for production traffic. A smaller staging provider may need different
    values. Without them, staging gets the values of production.

    Example: base URLs for staging and production, one set of limits. Better: a tenth of the limits for staging.

    State the differences for each environment below the policy. If there are none, no change is needed.
    """
    environments = [base_url.environment for base_url in scope.part.base_urls if base_url.environment]
    is_important = (scope.contract.criticality or scope.record.overview.criticality) in ("critical", "high")
    if scope.requires_details and is_important and len(environments) > 1 and not scope.part.policy.environments:
        message = f"{join_words(map(scope.name_environment, environments))} have the same limits and timeouts."
        yield "policy.environments", message, "State the differences, or ignore this if there are none."


@rule("error-rows-overlap", Severity.WARNING, "Two rows for one status", on=Contract)
def check_error_rows_overlap(scope: Scope[Contract]) -> RuleResults:
    """A row for one status takes precedence over a range. If two ranges contain the same status and state different
    actions, it is undefined which one applies.

    Bad: 500-504 retry, 503-599 fail fast. Good: 500-502 retry, 503-599 fail fast.

    Change the ranges so that they don't overlap, or add a row for the shared status.
    """
    exact = {row.status for row in scope.part.errors}
    ranges = [row for row in scope.part.applied_errors if row.status and re.fullmatch(r"\d.*\D.*", row.status)]
    for status in range(100, 600) if len(ranges) > 1 else ():
        rows = [row for row in ranges if row.covers(status)]
        if str(status) not in exact and len({row.action for row in rows}) > 1:
            names = join_words([row.status for row in rows])
            yield "errors", f"The rows {names} all cover {status}, but differ.", f"Give {status} a row of its own."
            return


@rule("error-action-unfit", Severity.WARNING, "Ineffective action", on=ErrorRow)
def check_error_action_ineffective(scope: Scope[ErrorRow]) -> RuleResults:
    """A 4xx status means that the request is wrong, so repeating it fails again. New credentials only help with 401,
    and duplicates are reported with 409.

    Bad: 400 retry with back-off; 500 refresh credentials; 403 skip as duplicate. Good: 400 fix the request; 401
    refresh; 409 skip.

    Choose an action that can solve the problem.
    """
    status = scope.part.status or ""
    action = scope.part.action
    if not status[:1].isdigit() or action not in (
        *ASK_FOR_RETRY,
        "refresh_credentials_and_retry_once",
        "skip_as_duplicate",
    ):
        return
    covered = [code for code in range(400, 600) if scope.part.covers(code)]
    client_only = bool(covered) and all(code < 500 and code not in RETRYABLE for code in covered)
    if action in ASK_FOR_RETRY and client_only:
        message = About(status, "means that the request is wrong, but it is retried.")
        yield "action", message, "Choose “fix the request” or “escalate”."
    if action == "refresh_credentials_and_retry_once" and 401 not in covered:
        yield "action", f"New credentials do not fix {status}.", "Keep this action for 401."
    if action == "skip_as_duplicate" and not {409, 412} & set(covered):
        message = About(status, "does not mean that the request was already processed.")
        yield "action", message, "Keep this action for 409."


def has_fixed_credentials(contract: Contract) -> bool:
    kind = contract.authentication.type
    return {kind, contract.authentication.second_type or kind} <= set(FIXED_CREDENTIALS)


@rule("refresh-impossible", Severity.WARNING, "Credentials that cannot be refreshed", on=Contract)
def check_refresh_impossible(scope: Scope[Contract]) -> RuleResults:
    """A new token can be requested, but an API key, a password or a certificate can't. The retry sends the same
    credential and fails again. The template's own row, 401 UNAUTHORIZED, is always accepted.

    Bad: API key, and 401 refresh credentials. Good: API key, and 401 alert and stop.

    Change the action, or use tokens.
    """
    kind = scope.part.authentication.type
    if not has_fixed_credentials(scope.part):
        return
    for row in scope.part.errors:
        if row.action == "refresh_credentials_and_retry_once" and not is_standard_refresh(row):
            yield (
                "errors",
                f"{row.status} refreshes credentials; {labels.format_choice(kind or 'none')} has no credentials that "
                "can be refreshed.",
                "Use “alert and stop”.",
            )


@rule("refresh-in-grpc", Severity.HINT, "A refresh that no SDK makes", on=Contract)
def check_refresh_in_grpc(scope: Scope[Contract]) -> RuleResults:
    """The SDKs don't get the credentials of a gRPC call, so they can't renew them. They return UNAUTHENTICATED to the
    caller without repeating the call.

    Example: gRPC, and UNAUTHENTICATED refresh credentials. Better: UNAUTHENTICATED alert and stop.

    Refresh and repeat in the service's own code, or change the action.
    """
    if scope.part.protocol != "grpc":
        return
    for row in scope.part.errors:
        if row.action == "refresh_credentials_and_retry_once":
            message = f"{row.status or 'A row'} refreshes credentials, but the SDKs never repeat a gRPC call for that."
            yield "errors", message, "Refresh and repeat in your own code, or use “alert and stop”."
            return


@rule("errors-uncovered", Severity.HINT, "Unhandled responses", on=Contract, is_checklist=True)
def check_errors_uncovered(scope: Scope[Contract]) -> RuleResults:
    """Every HTTP provider returns 400, 401, 403, 429, 500 and 503 at some point. If the table doesn't cover a status,
    each consumer handles it differently.

    Example: a table with 400 and 500 only. Better: 400, 401, 403, 404, 409, 422, 429, 500 and 502/503.

    Add rows for them. A range such as 5xx covers several statuses.
    """
    if not scope.part.traits.is_http or not scope.part.errors:
        return
    missing = [status for status in EXPECTED_ERRORS if scope.part.find_error_row(status) is None]
    if missing:
        yield "errors", f"Not covered: {join_words(missing)}.", "Add rows for them."


@rule("error-codes-foreign", Severity.WARNING, "Statuses of another protocol", on=Contract)
def check_error_codes_foreign(scope: Scope[Contract]) -> RuleResults:
    """HTTP uses numbers and gRPC uses names such as UNAVAILABLE. A row with a status of the other protocol never
    applies.

    Bad: gRPC with 503. Good: gRPC with UNAVAILABLE.

    Use the statuses of the contract's protocol.
    """
    if not scope.part.protocol or not scope.part.traits.has_paths:
        return
    is_grpc = scope.part.protocol == "grpc"
    foreign = [row.status for row in scope.part.errors if row.status and row.status[0].isdigit() == is_grpc]
    if foreign:
        fix = "Write codes such as UNAVAILABLE." if is_grpc else "Write statuses such as 503."
        yield "errors", f"{join_words(foreign)} does not occur with {scope.part.protocol}.", fix


@rule("path-form", Severity.ERROR, "Not a path", on=Operation)
def check_path_form(scope: Scope[Operation]) -> RuleResults:
    """The path is appended to the base URL. It starts with a slash, and parameters are in braces.

    Bad: payments/:id, https://payments.example.com/payments. Good: /payments/{paymentId}.

    Enter only the part after the base URL.
    """
    path = scope.part.path
    if path is None or scope.contract.protocol != "rest":
        return
    if not path.startswith("/"):
        fix = "Write it like /payments/{paymentId}."
        repair = None
        if re.fullmatch(r"[\w-]+(?:/\S*)?", path):
            repair = set_value("Add the slash", "path", f"/{path}")
        if origin := re.match(r"https?://[^/\s]+", path):
            fix = f"Add {origin[0]} under Base URLs, and write {path[origin.end() :][:100] or '/'} here."
        yield "path", About(path[:100], "does not begin with a slash."), fix, repair
    elif re.search(r"[{}]", re.sub(r"\{[^{}/]+\}", "", path)):
        yield "path", About(path[:100], "has an unbalanced brace."), "Write parameters as {paymentId}."


@rule("operation-twice", Severity.ERROR, "One call described twice", on=Contract)
def check_operation_twice(scope: Scope[Contract]) -> RuleResults:
    """An operation is identified by its method and path. If it is described twice, the descriptions may differ, and
    tools may use either of them. Paths that differ in the name of a parameter only get a suggestion.

    Bad: create and create-v2 are both POST /payments. Good: POST /payments and POST /refunds.

    Merge the two, or correct a path.
    """
    paths_by_call = defaultdict(list)
    for operation in scope.part.operations:
        if operation.method and operation.path:
            paths_by_call[f"{operation.method} {re.sub(r'{[^{}]*}', '{}', operation.path)}"].append(operation.path)
    fix = "Merge them, or correct a path."
    if scope.part.protocol == "graphql":
        fix = "Remove their methods and paths. A GraphQL operation has a type and a name."
    for call, paths in paths_by_call.items():
        if len(paths) > len(set(paths)):
            yield "operations", f"{call[:120]} is described {len(paths)} times.", fix
        elif len(paths) > 1:
            message = About(paths[-1][:120], "differs from another path only in the name of a parameter.")
            yield "operations", message, "Clients can't tell them apart, so give them the same policy.", Severity.HINT


@merged_rule("A body that never arrives", on=Operation, errors="answer-body-unexpected", warnings="body-unexpected")
def check_body_unexpected(scope: Scope[Operation]) -> MergedResults:
    """Servers, proxies and caches drop the body of GET and HEAD requests. Responses with status 204 or 304 have none.

    Bad: GET /payments with a request schema. Good: GET /payments?status=open. Bad: 204 with {"id": "1"}. Good: 200.

    Use the query or POST for a request, and 200 for a response. Or remove the body.
    """
    operation = scope.part
    if operation.method in ("GET", "HEAD") and (operation.request_schema or operation.request_example):
        fix = "Move it to the query, or use POST."
        yield "body-unexpected", "request_schema", About(operation.method, "has a request body."), fix
    for response in operation.responses:
        if response.status in (204, 304) and (response.body_schema or response.body_example):
            fix = "Use 200, or remove the body."
            yield "answer-body-unexpected", "responses", About(response.status, "has no body."), fix


@rule("answer-is-failure", Severity.WARNING, "A failure among the successful responses", on=Operation)
def check_response_is_failure(scope: Scope[Operation]) -> RuleResults:
    """The contract's error table states what the consumer does after an error, for all operations. An error listed here
    is ignored.

    Bad: 404 among the responses. Good: 404 in the error table with “check the resource”.

    Move it to the error responses, and state the action in the error table.
    """
    failures = [
        response.status for response in scope.part.responses if response.status is not None and response.status >= 400
    ]
    if failures:
        yield "responses", f"{join_words(failures)} is not a success status.", "Move it to the error responses."
