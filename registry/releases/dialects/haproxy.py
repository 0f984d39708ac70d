"""HAProxy as a proxy for the providers: one frontend, and a backend for each contract."""

from functools import partial

from registry.design.record.durations import format_ms
from registry.design.record.findings import Severity

from . import units
from .base import CA_BUNDLE, NAME_SEPARATOR, Address, Contract, Dialect, Rendering, Settings
from .nginx import get_idle_timeout, require_host_name
from .parts import take_limit
from .repeats import Repeats, limit_retries, take_repeats
from .shared_settings import Target, make_proxy_writer

STATUSES = (401, 403, 404, 408, 425, 500, 501, 502, 503, 504)
"""The statuses that retry-on supports in all versions since 2.6."""
PERIODS = {"burst_per_second": "1s", "requests_per_minute": "1m", "daily_quota": "1d"}


def _render(targets: list[Target], *, has_unique_names: bool) -> str:
    if has_unique_names and not targets:
        return "# No contract over HTTP with an endpoint.\n"
    sections = _build_frontend([contract for contract, _ in targets], has_unique_names=has_unique_names)
    for contract, address in targets:
        refusals: list[str] = []
        contract.lose_part("circuit_breaker", "Has no breaker. Health checks can remove a server.")
        for counter, (name, period) in enumerate(PERIODS.items()):
            if limit := take_limit(contract, name, "Each HAProxy counts separately."):
                table = f"{contract.name}_{period}"
                sections[f"backend {table}"] = [f"stick-table type integer size 1 store gpc0,gpc0_rate({period})"]
                refusals += [
                    f"http-request track-sc{counter} int(1) table {table}",
                    f"http-request deny deny_status 429 if {{ sc_gpc0_rate({counter}) ge {limit} }}",
                    f"http-request sc-inc-gpc0({counter})",
                ]
        lines = [
            "mode http",
            *refusals,
            *_render_retries(contract),
            *_render_timeouts(contract),
            *_render_server(contract, address),
        ]
        sections[f"backend {contract.name}"] = lines
    return "\n".join("\n    ".join([title, *lines]) + "\n" for title, lines in sections.items())


def _build_frontend(contracts: list[Contract], *, has_unique_names: bool) -> dict[str, list[str]]:
    """Names of contracts have no underscores, so they differ from the names of other sections."""
    lines = ["mode http", "bind 127.0.0.1:8080", "timeout client 60s"]
    host = "req.hdr(host),field(1,:)"
    if has_unique_names:
        # The frontends of all files share the port, so each has to find the backends of all.
        lines.append(f"use_backend %[{host},lower] if {{ {host} -m reg ^[^_]+{NAME_SEPARATOR}[^_]+$ }}")
        return {f"frontend {contracts[0].name}_in": lines}
    for contract in contracts:
        lines.append(f"use_backend {contract.name} if {{ {host} -i {contract.name} }}")
    return {"frontend all_contracts": lines}


def _render_retries(contract: Contract) -> list[str]:
    limit_retries(contract)
    if not (retries := contract.take_retries()):
        return ["retries 0"]
    reasons = ["conn-failure", "empty-response", "response-timeout"] if contract.on_network_errors else []
    reasons += map(str, contract.take_statuses(STATUSES))
    contract.note_difference("retry.delays_ms", "Retries immediately, and a failed connection after up to 1 s.")
    contract.lose("retry.jitter", "Has no jitter.", Severity.HINT)
    contract.lose("retry.max_retries", "Doesn't resend requests above tune.bufsize, 16 kB by default.", Severity.HINT)
    lines = [f"retries {retries}", f"retry-on {' '.join(reasons) or 'none'}", "option http-buffer-request"]
    repeats = take_repeats(contract)
    if not repeats.is_unconditional:
        lines.append(f"http-request disable-l7-retry unless {_render_condition(repeats)}")
    return lines


def _render_condition(repeats: Repeats) -> str:
    conditions = []
    if repeats.always:
        conditions.append(f"{{ method {' '.join(repeats.always)} }}")
    if repeats.with_key:
        conditions.append(f"{{ method {' '.join(repeats.with_key)} }} {{ req.fhdr({repeats.key_header}) -m reg . }}")
    return " || ".join(conditions) or "FALSE"


def _render_timeouts(contract: Contract) -> list[str]:
    connect = contract.take("timeouts.connect_ms") or 10_000
    pause = get_idle_timeout(contract) or 60_000
    contract.note_default("timeouts.connect_ms", "Waits 10 s for a connection.", Severity.HINT)
    contract.note_difference(
        "timeouts.read_ms", f"Ends an attempt after {format_ms(pause)} without data.", Severity.HINT
    )
    contract.lose("retry.attempt_timeout_ms", "An attempt can continue as long as data arrives.")
    contract.lose("timeouts.total_ms", "Only connecting and pauses have a timeout.")
    return [f"timeout connect {units.format_simple(connect)}", f"timeout server {units.format_simple(pause)}"]


def _render_server(contract: Contract, address: Address) -> list[str]:
    server = f"server provider {address.in_url}:{address.port}"
    if address.is_name:
        contract.lose("endpoint", "Resolves the name at start and reload.", Severity.HINT)
    if address.is_tls:
        require_host_name(contract, address, "HAProxy")
        server += f" ssl verify required ca-file {CA_BUNDLE} verifyhost {address.host} sni str({address.host})"
    prefix = [f"http-request set-path {address.safe_path.replace('%', '%%')}%[path]"] if address.path else []
    return [f"http-request set-header Host {address.authority}", *prefix, server]


def write(settings: Settings) -> Rendering:
    render = partial(_render, has_unique_names="has_unique_names" in settings)
    return make_proxy_writer("HAProxy", render)(settings)


HAPROXY = Dialect(
    "haproxy",
    "HAProxy",
    ".cfg",
    "live",
    "Add it with -f and reload. Services call 127.0.0.1:8080 with the contract's name as host.",
    write,
    beside_others="Several files can only share the port if all of them have unique names.",
)
