"""Contracts: authentication, idempotency, operations, the error table, and what each protocol needs."""

import re
from collections import Counter
from collections.abc import Iterator

from ..record import DesignRecord, labels, pointers
from ..record.base import format_duration, to_seconds
from ..record.contracts import HTTP, Authentication, Contract, ErrorRow, Operation
from ..record.findings import Severity
from .base import Place, RuleResults, rule
from .completeness import CRITICALITIES
from .retry import ASK_FOR_RETRY, UNSAFE_METHODS, join_with_and

DAY = 86_400
YEAR = 366 * DAY
EXPECTED_ERRORS = (400, 401, 403, 429, 500, 503)
RETRYABLE = (401, 408, 409, 423, 425, 429)

FIXED_CREDENTIALS = ("api_key", "basic", "mtls", "hmac_signature", "ssh_key", "none")


@rule("protocol-unfit", Severity.WARNING, "The protocol does not fit the type", on=Contract)
def check_protocol_mismatch(place: Place[Contract]) -> RuleResults:
    """The type of the integration determines which fields are required. If the type is wrong, the wrong fields are
    checked.

    Bad: type synchronous, protocol file. Good: type file-based, protocol file; or bidirectional where there is both.

    Correct the type or the protocol.
    """
    kind = place.record.overview.type
    protocol = place.part.protocol
    mismatches = {"synchronous": ("amqp", "file"), "asynchronous": ("file",), "file_based": ("amqp",)}
    if kind is not None and protocol in mismatches.get(kind, ()):
        yield "protocol", f"The integration is {kind}, but the protocol is {protocol}.", "Correct one of the two."


@rule("file-contract-missing", Severity.WARNING, "File-based without a file contract", on=DesignRecord)
def check_file_contract_missing(place: Place[DesignRecord]) -> RuleResults:
    """A file-based integration needs a contract with the protocol “file”, which states the file name pattern, format,
    location and schedule.

    Bad: type file-based with one REST contract. Good: type file-based with a contract for files.

    Add the contract, or correct the type.
    """
    record = place.record
    protocols = {contract.protocol for contract in record.contracts}
    if record.overview.type == "file_based" and record.contracts and not protocols & {"file", None}:
        yield (
            "contracts",
            "The integration is file-based, but has no contract for files.",
            "Add one with the protocol file.",
        )


@rule("protocol-unchecked", Severity.HINT, "A protocol whose details are not checked", on=Contract)
def check_protocol_unchecked(place: Place[Contract]) -> RuleResults:
    """For SOAP, databases and other protocols, the registry doesn't read the definition, so it can't check it, compare
    it or test the provider. SDKs and proxies only apply settings to calls over HTTP and gRPC, which includes SOAP.

    Example: a contract for HL7 over MLLP.

    Describe the details in a note, or attach the WSDL or the schema. Reviewers then see when they change.
    """
    protocol = place.part.protocol
    if protocol == "soap":
        yield "protocol", "SOAP operations and faults are not checked or compared.", "Attach the WSDL."
    elif protocol in ("database", "other"):
        message = "The details of this protocol are not checked or compared, and no proxy applies its settings."
        yield "protocol", message, "Describe them in a note."


@rule("contract-more-critical", Severity.ERROR, "A contract that demands more than its integration", on=Contract)
def check_contract_more_critical(place: Place[Contract]) -> RuleResults:
    """Approval rules, overrides and review dates go by the criticality of the integration, so no contract can have a
    higher one.

    Bad: a critical contract in a low integration. Good: a low contract in a critical integration.

    Raise the criticality of the integration, and state the lower one on its other contracts.
    """
    contract_level, integration_level = place.part.criticality, place.record.overview.criticality
    if integration_level and contract_level in CRITICALITIES[: CRITICALITIES.index(integration_level)]:
        message = f"The contract is {contract_level}, but the integration is {integration_level}."
        yield "criticality", message, f"Make the integration {contract_level}."


@rule("authentication-unexplained", Severity.WARNING, "Another method without details", on=Authentication)
def check_authentication_unexplained(place: Place[Authentication]) -> RuleResults:
    """“Other” tells neither reviewers nor consumers how to authenticate.

    Example: the type other, with the details “SAML assertion in the SOAP header”.

    Describe the method under Details.
    """
    authentication = place.part
    if "other" in (authentication.type, authentication.second_type) and authentication.details is None:
        yield "details", "The method is not described.", "Say how it works."


@rule("same-system-twice", Severity.ERROR, "A system that calls itself", on=Contract)
def check_same_system_twice(place: Place[Contract]) -> RuleResults:
    """A contract is between two systems. If both are the same, no one signs for the other side.

    Bad: consumer order-service, provider order-service. Good: consumer order-service, provider payment-service.

    Correct one of them.
    """
    contract = place.part
    if contract.consumer is not None and contract.consumer == contract.provider:
        yield "provider", f"{contract.consumer} is both consumer and provider.", "Name the other system."


@rule("idempotency-header-twice", Severity.WARNING, "Two names for the idempotency header", on=Contract)
def check_idempotency_header_twice(place: Place[Contract]) -> RuleResults:
    """The idempotency key is sent in one header. If the contract says Idempotency-Key and an operation says
    X-Idempotency-Key, the provider doesn't find the key, and every retry can cause a second payment.

    Bad: Idempotency-Key in the contract, X-Idempotency-Key in an operation. Good: the same name in both.

    Use one name. Idempotency-Key is the name in the IETF draft.
    """
    contract_header = place.part.idempotency_header
    if contract_header is None:
        return
    for name in dict.fromkeys(_iter_idempotency_headers(place.part)):
        if name.lower() != contract_header.lower():
            yield (
                "idempotency_header",
                f"The contract says {contract_header}, an operation says {name}.",
                "Use one name.",
            )


@rule("idempotency-header-unstated", Severity.WARNING, "An idempotency header only in the operations", on=Contract)
def check_idempotency_header_unstated(place: Place[Contract]) -> RuleResults:
    """Libraries read the header's name from the contract. If only an operation names it, they don't send it.

    Bad: X-Idempotency-Key among an operation's headers, nothing in the contract. Good: the contract names it too.

    Name the header in the contract.
    """
    names = list(dict.fromkeys(_iter_idempotency_headers(place.part)))
    if names and place.part.idempotency_header is None:
        yield (
            "idempotency_header",
            f"An operation sends {join_with_and(names)}, but the contract names no idempotency header.",
            f"State {names[0]}.",
        )


@rule("idempotency-header-unsent", Severity.WARNING, "A write does not send the idempotency key", on=Contract)
def check_idempotency_header_unsent(place: Place[Contract]) -> RuleResults:
    """The idempotency key only protects calls that contain it. If an operation lists its headers without this one,
    consumers will call it without a key.

    Bad: POST /payments with headers Authorization and Content-Type. Good: the same and Idempotency-Key.

    Add the header to the operation.
    """
    contract_header = place.part.idempotency_header
    for operation in place.part.operations if contract_header is not None else ():
        names = [(header.name or "").lower() for header in operation.headers]
        if operation.method in UNSAFE_METHODS and names and not any("idempotency" in name for name in names):
            call = operation.name or operation.path or "A write"
            yield (
                "idempotency_header",
                f"{call} does not send {contract_header}.",
                f"Add {contract_header} to its headers.",
            )


def _iter_idempotency_headers(contract: Contract) -> Iterator[str]:
    for operation in contract.operations:
        for header in operation.headers:
            if header.name and "idempotency" in header.name.lower():
                yield header.name


@rule("idempotency-denied", Severity.WARNING, "An idempotency header on a contract that is not idempotent", on=Contract)
def check_idempotency_denied(place: Place[Contract]) -> RuleResults:
    """An idempotency header means that a repeated call has no second effect. “Not idempotent” means the opposite.

    Bad: idempotent: no, header Idempotency-Key. Good: idempotent: yes with the header, or no without.

    Correct one of the two. It determines whether calls may be retried.
    """
    if place.part.idempotent is False and place.part.idempotency_header is not None:
        yield (
            "idempotent",
            f"Marked as not idempotent, but {place.part.idempotency_header} is the idempotency header.",
            "Correct one of the two.",
        )


@rule("authentication-none", Severity.WARNING, "No authentication", on=Authentication)
def check_authentication_none(place: Place[Authentication]) -> RuleResults:
    """Without authentication, anyone on the network can call the provider, and calls can't be traced to a caller. A
    private network alone is not enough protection.

    Bad: none. Good: mutual TLS or OAuth 2 client credentials.

    Choose a method, or explain when you submit why none is needed.
    """
    if place.part.type == "none":
        yield "type", "Calls are not authenticated.", "Choose a method, or explain why none is needed."


@rule("authentication-basic", Severity.HINT, "A password in every call", on=Authentication)
def check_authentication_basic(place: Place[Authentication]) -> RuleResults:
    """Basic authentication sends the password with every call, so it can end up in proxies and logs. The password
    doesn't expire automatically.

    Example: basic with a rotation of 90 days. Better: OAuth 2 client credentials, whose tokens are valid for minutes.

    Use tokens or mutual TLS if the provider supports them.
    """
    if place.part.type == "basic":
        yield "type", "The password is sent with every call.", "Prefer tokens or mutual TLS."


@rule("authentication-header", Severity.WARNING, "The header does not fit the method", on=Authentication)
def check_authentication_header(place: Place[Authentication]) -> RuleResults:
    """JWTs and OAuth tokens are sent as Authorization: Bearer. An API key is sent in a separate header, which must be
    named.

    Bad: bearer JWT in X-Token. Good: Authorization: Bearer <token>. Bad: API key without a header. Good: X-API-Key.

    State the header that matches the method.
    """
    auth = place.part
    bears_token = auth.type in ("bearer_jwt", "oauth2_client_credentials")
    if bears_token and auth.header and not re.match(r"authorization\s*(:\s*bearer|$)", auth.header, re.IGNORECASE):
        yield "header", f"Bearer tokens are not sent in {auth.header}.", "Write Authorization: Bearer <token>."
    if auth.type == "api_key" and auth.header is None:
        yield "header", "The API key's header is not stated.", "Name it, such as X-API-Key."


@rule("scopes-missing", Severity.HINT, "A token without scopes", on=Authentication)
def check_scopes_missing(place: Place[Authentication]) -> RuleResults:
    """A token should only allow what this integration needs. Without scopes, a leaked token gives access to everything.

    Example: no scopes. Better: payments:write.

    List the scopes the provider checks.
    """
    if place.part.type == "oauth2_client_credentials" and not place.part.scopes:
        yield "scopes", "No scopes are listed.", "List what the token must allow, such as payments:write."


@rule("rotation-slow", Severity.WARNING, "Credentials live for more than a year", on=Authentication)
def check_rotation_slow(place: Place[Authentication]) -> RuleResults:
    """Anyone who finds a leaked credential can use it until it is replaced. If credentials are only replaced every few
    years, no one has practice when it is urgent.

    Bad: every 730 days. Good: every 90 days, two keys valid for a day.

    Replace credentials more often, ideally automatically.
    """
    period = place.part.rotation_period
    if period is not None and to_seconds(period) > YEAR:
        yield (
            "rotation_period",
            f"Credentials change every {format_duration(period)}.",
            "Change them every 90 days, such as P90D.",
        )


@rule("token-outlives-key", Severity.WARNING, "A token lives longer than the keys", on=Authentication)
def check_token_outlives_key(place: Place[Authentication]) -> RuleResults:
    """Keys are replaced so that leaked credentials stop working. If tokens are valid for longer than a key, either they
    are refused early because their key is gone, or the old key must stay valid and replacing it has no effect.

    Bad: keys change every 7 days, tokens are valid for 30 days. Good: keys change every 90 days, tokens are valid for
    an hour.

    Use a shorter token lifetime, or replace keys less often.
    """
    period, lifetime = place.part.rotation_period, place.part.token_lifetime
    if period is not None and lifetime is not None and to_seconds(lifetime) >= to_seconds(period):
        yield (
            "token_lifetime",
            f"A token lives for {format_duration(lifetime)}, but keys change every {format_duration(period)}.",
            f"Use much less than {format_duration(period)}, such as PT1H.",
        )


@rule("token-long-lived", Severity.WARNING, "A token that works for days", on=Authentication)
def check_token_long_lived(place: Place[Authentication]) -> RuleResults:
    """Anyone who finds a token, for example in a log, can use it until it expires. Consumers can request a new token
    automatically, so tokens don't need to be valid for long.

    Bad: a token for 30 days. Good: a token for an hour, renewed a minute before it expires.

    Use a lifetime of hours at most.
    """
    lifetime = place.part.token_lifetime
    if lifetime is not None and to_seconds(lifetime) > DAY:
        yield (
            "token_lifetime",
            f"A leaked token works for up to {format_duration(lifetime)}.",
            "Use a day at most, such as PT1H.",
        )


@rule("plain-http", Severity.WARNING, "Credentials over plain HTTP", on=Contract)
def check_plain_http(place: Place[Contract]) -> RuleResults:
    """With http://, anyone on the network path can read the token and change the response.

    Bad: http://payments.example.com. Good: https://payments.example.com. On localhost plain HTTP is fine.

    Use https. Plain HTTP is allowed for localhost.
    """
    contract = place.part
    steps = pointers.list_item_steps(contract.base_urls)
    addresses = [
        (f"base_urls{step}.url", base_url.url) for step, base_url in zip(steps, contract.base_urls, strict=True)
    ]
    for field, url in (*addresses, ("authentication.token_endpoint", contract.authentication.token_endpoint)):
        if url and url.startswith("http://") and not re.match(r"http://(localhost|127\.|\[::1\])", url):
            yield field, f"{url[:200]} is not encrypted.", "Use https://."


@rule("base-url-shared", Severity.WARNING, "Two environments share one address", on=Contract)
def check_base_url_shared(place: Place[Contract]) -> RuleResults:
    """If staging calls the production address, tests make real payments.

    Bad: staging and production both at https://payments.example.com. Good: staging at
    https://payments.staging.example.com.

    Give each environment its own address.
    """
    counts = Counter(base_url.url.rstrip("/").lower() for base_url in place.part.base_urls if base_url.url)
    for url, count in counts.items():
        if count > 1:
            yield "base_urls", f"{count} environments use {url}.", "Give each environment its own address."


@rule("settings-undistinguished", Severity.HINT, "Same settings in test environments and production", on=Contract)
def check_settings_undistinguished(place: Place[Contract]) -> RuleResults:
    """Limits, timeouts and breakers are designed for production traffic. A smaller staging provider may need different
    values. Without them, staging gets the values of production.

    Example: base URLs for staging and production, one set of limits. Better: a tenth of the limits for staging.

    State the differences for each environment below the policy. If there are none, no change is needed.
    """
    environments = [base_url.environment for base_url in place.part.base_urls if base_url.environment]
    is_important = (place.contract.criticality or place.record.overview.criticality) in ("critical", "high")
    if is_important and len(environments) > 1 and not place.part.policy.environments:
        yield (
            "policy.environments",
            f"{join_with_and(environments)} have the same limits and timeouts.",
            "State the differences, or ignore this if there are none.",
        )


@rule("error-row-incomplete", Severity.ERROR, "An error without an action", on=ErrorRow)
def check_error_row_incomplete(place: Place[ErrorRow]) -> RuleResults:
    """Each row states an error and what the consumer does. A library can't use a row without both.

    Bad: 409 without an action. Good: 409, CONFLICT, log and skip.

    State both.
    """
    for name in ("status", "action"):
        if getattr(place.part, name) is None:
            yield name, f"The {name} is not stated.", f"State the {name}."


@rule("error-rows-overlap", Severity.WARNING, "Two rows for one status", on=Contract)
def check_error_rows_overlap(place: Place[Contract]) -> RuleResults:
    """A row for one status takes precedence over a range. If two ranges contain the same status and state different
    actions, it is undefined which one applies.

    Bad: 500-504 retry, 503-599 fail fast. Good: 500-502 retry, 503-599 fail fast.

    Change the ranges so that they don't overlap, or add a row for the shared status.
    """
    exact = {row.status for row in place.part.errors}
    ranges = [row for row in place.part.errors if row.status and re.fullmatch(r"\d.*\D.*", row.status)]
    for status in range(100, 600) if len(ranges) > 1 else ():
        rows = [row for row in ranges if row.covers(status)]
        if str(status) not in exact and len({row.action for row in rows}) > 1:
            names = join_with_and([row.status for row in rows])
            yield "errors", f"The rows {names} all cover {status}, but differ.", f"Give {status} a row of its own."
            return


@rule("error-action-unfit", Severity.WARNING, "Ineffective action", on=ErrorRow)
def check_error_action_ineffective(place: Place[ErrorRow]) -> RuleResults:
    """A 4xx status means that the request is wrong, so repeating it fails again. New credentials only help with 401,
    and duplicates are reported with 409.

    Bad: 400 retry with back-off; 500 refresh credentials; 403 skip as duplicate. Good: 400 fix the request; 401
    refresh; 409 skip.

    Choose an action that can solve the problem.
    """
    status = place.part.status or ""
    action = place.part.action
    if not status[:1].isdigit() or action not in (
        *ASK_FOR_RETRY,
        "refresh_credentials_and_retry_once",
        "skip_as_duplicate",
    ):
        return
    covered = [code for code in range(400, 600) if place.part.covers(code)]
    client_only = bool(covered) and all(code < 500 and code not in RETRYABLE for code in covered)
    if action in ASK_FOR_RETRY and client_only:
        yield (
            "action",
            f"{status} means that the request is wrong, but it is retried.",
            "Choose “fix the request” or “escalate”.",
        )
    if action == "refresh_credentials_and_retry_once" and 401 not in covered:
        yield "action", f"New credentials do not fix {status}.", "Keep this action for 401."
    if action == "skip_as_duplicate" and not {409, 412} & set(covered):
        yield "action", f"{status} does not mean that the request was already processed.", "Keep this action for 409."


@rule("refresh-impossible", Severity.WARNING, "Credentials that cannot be refreshed", on=Contract)
def check_refresh_impossible(place: Place[Contract]) -> RuleResults:
    """A new token can be requested, but an API key, a password or a certificate can't. The retry sends the same
    credential and fails again.

    Bad: API key, and 401 refresh credentials. Good: API key, and 401 alert and stop.

    Change the action, or use tokens.
    """
    kind = place.part.authentication.type
    if not {kind, place.part.authentication.second_type or kind} <= set(FIXED_CREDENTIALS):
        return
    for row in place.part.errors:
        if row.action == "refresh_credentials_and_retry_once":
            yield (
                "errors",
                f"{row.status} refreshes credentials; {labels.format_choice(kind or 'none')} has no credentials that "
                "can be refreshed.",
                "Use “alert and stop”.",
            )


@rule("errors-uncovered", Severity.HINT, "Unhandled responses", on=Contract, is_checklist=True)
def check_errors_uncovered(place: Place[Contract]) -> RuleResults:
    """Every HTTP provider returns 400, 401, 403, 429, 500 and 503 at some point. If the table doesn't cover a status,
    each consumer handles it differently.

    Example: a table with 400 and 500 only. Better: 400, 401, 403, 404, 409, 422, 429, 500 and 502/503.

    Add rows for them. A range such as 5xx covers several statuses.
    """
    if place.part.protocol not in HTTP or not place.part.errors:
        return
    missing = [status for status in EXPECTED_ERRORS if place.part.find_error_row(status) is None]
    if missing:
        yield "errors", f"Not covered: {join_with_and(missing)}.", "Add rows for them."


@rule("error-codes-foreign", Severity.WARNING, "Statuses of another protocol", on=Contract)
def check_error_codes_foreign(place: Place[Contract]) -> RuleResults:
    """HTTP uses numbers and gRPC uses names such as UNAVAILABLE. A row with a status of the other protocol never
    applies.

    Bad: gRPC with 503. Good: gRPC with UNAVAILABLE.

    Use the statuses of the contract's protocol.
    """
    if place.part.protocol not in ("grpc", "rest"):
        return
    is_grpc = place.part.protocol == "grpc"
    foreign = [row.status for row in place.part.errors if row.status and row.status[0].isdigit() == is_grpc]
    if foreign:
        fix = "Write codes such as UNAVAILABLE." if is_grpc else "Write statuses such as 503."
        yield "errors", f"{join_with_and(foreign)} does not occur with {place.part.protocol}.", fix


@rule("path-form", Severity.ERROR, "Not a path", on=Operation)
def check_path_form(place: Place[Operation]) -> RuleResults:
    """The path is appended to the base URL. It starts with a slash, and parameters are in braces.

    Bad: payments/:id, https://payments.example.com/payments. Good: /payments/{paymentId}.

    Enter only the part after the base URL.
    """
    path = place.part.path
    if path is None or place.contract.protocol != "rest":
        return
    if not path.startswith("/"):
        fix = "Write it like /payments/{paymentId}."
        if origin := re.match(r"https?://[^/\s]+", path):
            fix = f"Add {origin[0]} under Base URLs, and write {path[origin.end() :][:100] or '/'} here."
        yield "path", f"{path[:100]} does not begin with a slash.", fix
    elif re.search(r"[{}]", re.sub(r"\{[^{}/]+\}", "", path)):
        yield "path", f"{path[:100]} has an unbalanced brace.", "Write parameters as {paymentId}."


@rule("operation-twice", Severity.ERROR, "One call described twice", on=Contract)
def check_operation_twice(place: Place[Contract]) -> RuleResults:
    """An operation is identified by its method and path. If it is described twice, the descriptions may differ, and
    tools may use either of them.

    Bad: create and create-v2 are both POST /payments. Good: POST /payments and POST /refunds.

    Merge the two, or correct a path.
    """
    counts = Counter(
        f"{operation.method} {re.sub(r'{[^{}]*}', '{}', operation.path)}"
        for operation in place.part.operations
        if operation.method and operation.path
    )
    for call, count in counts.items():
        if count > 1:
            yield "operations", f"{call[:120]} is described {count} times.", "Merge them, or correct a path."


@rule("body-unexpected", Severity.WARNING, "Request body not allowed", on=Operation)
def check_body_unexpected(place: Place[Operation]) -> RuleResults:
    """Servers, proxies and caches drop the body of GET and HEAD requests, and often of DELETE requests.

    Bad: GET /payments with a request schema. Good: GET /payments?status=open, or POST /payments/search.

    Move the data to the query, or use POST.
    """
    operation = place.part
    if operation.method in ("GET", "HEAD") and (operation.request_schema or operation.request_example):
        yield "request_schema", f"{operation.method} has a request body.", "Move it to the query, or use POST."


@rule("body-missing", Severity.HINT, "A write without a body", on=Operation)
def check_body_missing(place: Place[Operation]) -> RuleResults:
    """POST, PUT and PATCH requests usually have a body. Without its schema and an example, developers of the consumer
    have to guess.

    Example: POST /payments without a schema. Better: with {"type": "object", "required": ["orderId"]} and an example.

    Add the schema and an example. If the request really has no body, no change is needed.
    """
    operation = place.part
    if operation.method in ("POST", "PUT", "PATCH") and operation.request_schema is None:
        yield "request_schema", f"{operation.method} has no request schema.", "Add the schema and an example."


@rule("answer-missing", Severity.WARNING, "No successful response", on=Operation)
def check_response_missing(place: Place[Operation]) -> RuleResults:
    """Developers of the consumer need to know the successful response. Errors are described in the error table.

    Bad: POST /payments without a response. Good: 201 with the body's schema and an example.

    Add the response, even if it is 204 without a body.
    """
    if place.contract.protocol == "rest" and not place.part.responses:
        yield "responses", "No successful response is stated.", "Add one, such as 201 with its body."


@rule("answer-is-failure", Severity.WARNING, "A failure among the successful responses", on=Operation)
def check_response_is_failure(place: Place[Operation]) -> RuleResults:
    """The contract's error table states what the consumer does after an error, for all operations. An error listed here
    is ignored.

    Bad: 404 among the responses. Good: 404 in the error table with “check the resource”.

    Move it to the error responses, and state the action in the error table.
    """
    failures = [
        response.status for response in place.part.responses if response.status is not None and response.status >= 400
    ]
    if failures:
        yield "responses", f"{join_with_and(failures)} is not a success status.", "Move it to the error responses."


@rule("answer-body-unexpected", Severity.ERROR, "Response body not allowed", on=Operation)
def check_response_body_unexpected(place: Place[Operation]) -> RuleResults:
    """Responses with status 204 or 304 have no body. A body described for them is never received.

    Bad: 204 with {"id": "1"}. Good: 200 with {"id": "1"}, or 204 without.

    Use 200, or remove the body.
    """
    for response in place.part.responses:
        if response.status in (204, 304) and (response.body_schema or response.body_example):
            yield "responses", f"{response.status} has no body.", "Use 200, or remove the body."
