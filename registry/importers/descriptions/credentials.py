"""Finds the one way to authenticate that a contract states, and reports the operations that need another."""

from collections import Counter
from dataclasses import dataclass
from typing import Any

from ..base import Path
from ..coercion import as_dict, as_list, as_text, to_line, to_url
from ..report import ImportReport
from .schemas import Schemas

SCHEMES = ("components", "securitySchemes")
MAX_CHOICES = 20
MAX_SCOPES = 1_000
MAX_NAMED = 3
PASSWORDS = ("basic", "userPassword", "plain", "scramSha256", "scramSha512")
USER_FLOWS = {
    "authorizationCode": "the authorization code flow",
    "deviceAuthorization": "the device flow",
    "implicit": "the implicit flow",
    "password": "the password flow",
}
FLOW_URLS = ("authorizationUrl", "deviceAuthorizationUrl", "tokenUrl", "refreshUrl", "openIdConnectUrl")
Choice = dict[Path, list[str]]
"""The scopes of each scheme that is needed, by its location. Empty for a call without credentials."""


@dataclass(frozen=True, slots=True)
class Demand:
    """An operation or a server, and its `security`."""

    label: str
    path: Path
    security: Any


class Credentials:
    """Reads the security of OpenAPI and AsyncAPI for one contract. `target` is its authentication in the record."""

    def __init__(self, file: dict[str, Any], target: str, schemas: Schemas, report: ImportReport) -> None:
        self.declared = as_dict(as_dict(file.get("components")).get("securitySchemes"))
        self.target = target
        self.schemas = schemas
        self.report = report
        self.schemes: dict[Path, dict[str, Any]] = {}
        self.chosen: list[Path] = []
        """After `read`, the locations of the schemes that the contract states."""

    def read(self, demands: list[Demand]) -> dict[str, Any]:
        """Return the authentication that most of these operations or servers accept, with the scopes that they need."""
        offers = [self._list_choices(demand) for demand in demands]
        self.chosen = self._choose(offers)
        if not self.chosen:
            return {}
        authentication = self._convert_chosen()
        served, others, scope_choices = [], [], []
        for demand, choices in zip(demands, offers, strict=True):
            matches = [choice for choice in choices if choice.keys() == set(self.chosen)]
            if not (matches and self._is_supported(self.chosen)):
                self._report_exception(demand, choices)
            if matches:
                served.append(demand.label)
                scope_choices.append([_list_scopes(choice) for choice in matches])
            else:
                others.append(demand.label)
        if not authentication:
            return {}
        details = f"{_describe_reach(served, others)} {authentication.get('details', '')}"
        return authentication | {"scopes": _unite_scopes(scope_choices), "details": to_line(details)}

    def report_other_schemes(self) -> None:
        for name, raw in self.declared.items():
            if self._register(raw, (*SCHEMES, name)) not in self.chosen:
                self.report.note_left_out((*SCHEMES, name), "A contract has one way to authenticate.")

    def _list_choices(self, demand: Demand) -> list[Choice]:
        choices = []
        for index, requirement in enumerate(map(as_dict, as_list(demand.security)[:MAX_CHOICES])):
            choice = {}
            if "$ref" in requirement or isinstance(requirement.get("type"), str):
                # AsyncAPI 3 lists the schemes themselves.
                path = self._register(requirement, (*demand.path, "security", index))
                choice[path] = _read_scopes(self.schemes[path].get("scopes"))
            else:
                for name, scopes in list(requirement.items())[:MAX_CHOICES]:
                    choice[self._register(self.declared.get(name), (*SCHEMES, name))] = _read_scopes(scopes)
            choices.append(choice)
        return choices

    def _register(self, raw: Any, path: Path) -> Path:
        scheme, scheme_path = self.schemas.follow(raw, path)
        self.schemes[scheme_path] = as_dict(scheme)
        return scheme_path

    def _choose(self, offers: list[list[Choice]]) -> list[Path]:
        """Return the schemes of the choice that most demands accept. `offers` has the choices of each demand."""
        counts: Counter[frozenset[Path]] = Counter()
        candidates: dict[frozenset[Path], list[Path]] = {}
        for choices in offers:
            counts.update(set(map(frozenset, choices)))
            for choice in filter(None, choices):
                candidates.setdefault(frozenset(choice), list(choice))

        def rank(paths: list[Path]) -> tuple[int, bool, bool]:
            return -counts[frozenset(paths)], not self._is_supported(paths), any(map(self._is_in_query, paths))

        best: list[Path] = min(candidates.values(), key=rank, default=[])
        return sorted(best, key=self._is_in_query)

    def _is_in_query(self, path: Path) -> bool:
        """A key in the query ends up in logs, so another way is preferred."""
        return self.schemes[path].get("in") == "query"

    def _is_supported(self, paths: list[Path]) -> bool:
        return len(paths) <= 2 and all(_convert_scheme(self.schemes[path]) for path in paths)

    def _convert_chosen(self) -> dict[str, Any]:
        methods = []
        for path in self.chosen[:2]:
            if method := _convert_scheme(self.schemes[path]):
                self.report.note_taken(path, self.target, f"Authentication by {self._get_name(path)}.")
                self._report_flows(path)
                methods.append(method)
            else:
                note = "This kind of authentication is not supported in a contract."
                self.report.note_left_out(path, note, self.target)
        if len(methods) < 2:
            return next(iter(methods), {})
        first, second = methods
        authentication = second | first | {"second_type": second["type"]}
        if first.get("header") and second.get("header"):
            authentication["details"] = f"The second credential is sent as {second['header']}."
        return authentication

    def _report_flows(self, path: Path) -> None:
        """Of the ways to get a token, a contract only states client credentials."""
        scheme = self.schemes[path]
        flows = {name: as_dict(flow) for name, flow in as_dict(scheme.get("flows")).items() if name in USER_FLOWS}
        ways = [_describe_flow(USER_FLOWS[name], flow) for name, flow in flows.items()]
        if scheme.get("type") == "openIdConnect":
            ways.append(_describe_flow("OpenID Connect", scheme))
        if not ways:
            return
        stated = "client credentials" if _get_client_flow(scheme) else "a bearer token"
        note = f"The contract only states {stated}. Not imported: {'; '.join(ways)}."
        self.report.note_left_out(path, note, self.target)

    def _get_name(self, path: Path) -> str:
        if isinstance(path[-1], int):
            return as_text(self.schemes[path].get("type"))[:100]
        return path[-1][:100]

    def _report_exception(self, demand: Demand, choices: list[Choice]) -> None:
        note = "Needs no credentials, unlike the contract."
        if any(choices):
            ways = " or ".join(map(self._describe_choice, choices))
            note = f"Needs other credentials than the contract states: {to_line(ways)}."
        self.report.note_left_out(demand.path, note, self.target)

    def _describe_choice(self, choice: Choice) -> str:
        names = " and ".join(map(self._get_name, choice)) or "none"
        if scopes := _list_scopes(choice):
            return f"{names} ({', '.join(scopes)})"
        return names


def _describe_flow(label: str, flow: dict[str, Any]) -> str:
    if urls := [url for field in FLOW_URLS if (url := to_url(flow.get(field)))]:
        return f"{label} ({', '.join(urls)})"
    return label


def _read_scopes(scopes: Any) -> list[str]:
    return list(filter(None, map(to_line, as_list(scopes)[:MAX_SCOPES])))


def _list_scopes(choice: Choice) -> list[str]:
    return [scope for scopes in choice.values() for scope in scopes]


def _unite_scopes(scope_choices: list[list[list[str]]]) -> list[str]:
    """Return the scopes that all operations need together.

    An operation with several choices adds no scope if those of the other operations already serve it.
    """
    united: dict[str, None] = {}
    for choices in sorted(scope_choices, key=len):
        if not any(set(scopes) <= united.keys() for scopes in choices):
            united.update(dict.fromkeys(choices[0]))
    return list(united)


def _describe_reach(served: list[str], others: list[str]) -> str:
    """Say which operations the authentication is for, or return "" if it is for all or some have no label."""
    if not others or not all(served + others):
        return ""
    if len(others) <= min(len(served), MAX_NAMED):
        return f"Not for {', '.join(others)}."
    if len(served) <= MAX_NAMED:
        return f"Only for {', '.join(served)}."
    return "Only for some operations: see the API description."


def _get_client_flow(scheme: dict[str, Any]) -> dict[str, Any]:
    return as_dict(as_dict(scheme.get("flows")).get("clientCredentials"))


def _convert_scheme(scheme: dict[str, Any]) -> dict[str, Any]:
    kind = as_text(scheme.get("type"))
    if kind == "http":
        kind = as_text(scheme.get("scheme")).lower()
    if kind in ("apiKey", "httpApiKey"):
        place, name = as_text(scheme.get("in")), as_text(scheme.get("name"))
        if name and place not in ("header", ""):
            name = f"{place} parameter {name}"
        return {"type": "api_key", "header": to_line(name)}
    if kind in PASSWORDS:
        return {"type": "basic", "header": "Authorization: Basic <credentials>"}
    if kind in ("mutualTLS", "X509"):
        return {"type": "mtls"}
    if kind in ("bearer", "openIdConnect"):
        # Not "openid_connect": earlier imports wrote this, and a followed source would seem to have changed.
        return {"type": "bearer_jwt", "header": "Authorization: Bearer <token>"}
    if kind != "oauth2":
        return {}
    header = "Authorization: Bearer <access token>"
    if flow := _get_client_flow(scheme):
        return {"type": "oauth2_client_credentials", "header": header, "token_endpoint": to_url(flow.get("tokenUrl"))}
    return {"type": "bearer_jwt", "header": header}
