"""Puts the registry's route and receivers into an Alertmanager's own file, and keeps the rest with its comments."""

import copy
import io
import json
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import lru_cache
from pathlib import Path
from typing import Any

from ruamel.yaml.error import YAMLError

from .installing import SyncError
from .splicing import ListText, create_yaml, dump

UNROUTED = "unrouted"
SECRET_FIELDS = ("routing_key_file", "api_url_file", "url_file")


@dataclass
class Merger:
    secrets: Path
    token_file: Path | None
    has_url_files: bool
    """Alertmanager reads a webhook's URL from a file since 0.26."""
    problems: list[str] = field(default_factory=list)
    seen_secrets: dict[Path, str] = field(default_factory=dict)

    @property
    def has_current_secrets(self) -> bool:
        return all(_read_file(file) == secret for file, secret in self.seen_secrets.items())

    def merge(self, own_text: str, fetched_text: str) -> str:
        """Return `own_text` itself if it already has what was fetched."""
        self.seen_secrets.clear()
        yaml = create_yaml()
        lines = [line.removesuffix("\n") + "\n" for line in io.StringIO(own_text, newline=None)]
        try:
            configuration = yaml.load("".join(lines))
            before = _to_plain(configuration)
            lists = ListText(lines, configuration["route"], "routes"), ListText(lines, configuration, "receivers")
            self._replace_parts(configuration, yaml.load(fetched_text))
        except YAMLError as error:
            raise SyncError(f"Alertmanager's file is not valid YAML: {error}") from None
        except KeyError, TypeError, AttributeError:
            raise SyncError("--alertmanager-file must be a configuration with a `route` and `receivers`.") from None
        if _to_plain(configuration) == before:
            return own_text
        replacements = lists[0].list_replacements() | lists[1].list_replacements()
        text = "".join(replacements.get(number, line) for number, line in enumerate(lines))
        if not _is_text_of(configuration, text):
            text = dump(configuration)
        return text.replace("\n", "\r\n") if "\r\n" in own_text else text

    def _read_secret(self, file: Path) -> str:
        return self.seen_secrets.setdefault(file, _read_file(file))

    def _replace_parts(self, configuration: Any, fetched: Any) -> None:
        root, receivers = configuration["route"], configuration["receivers"]
        if root.get("routes") is None:
            root["routes"] = []
        routes = root["routes"]
        old_names: set[str] = set()
        for position in reversed(range(len(routes))):
            if _is_from_registry(routes[position]):
                old_names.update(_list_receiver_names(routes[position]))
                del routes[position]
        used_names = set(_list_receiver_names(root))
        new_names = {receiver["name"] for receiver in fetched["receivers"]}
        for position in reversed(range(len(receivers))):
            if receivers[position]["name"] in old_names - new_names - used_names:
                del receivers[position]
        positions = {receiver["name"]: position for position, receiver in enumerate(receivers)}
        has_mail_server = bool((configuration.get("global") or {}).get("smtp_smarthost"))
        for receiver in fetched["receivers"]:
            name = receiver["name"]
            old = receivers[positions[name]] if name in positions else {}
            problem = self._complete(receiver, has_mail_server=has_mail_server)
            if name in used_names and not _is_unedited(old, receiver):
                continue  # One of the file's own routes depends on it as it is.
            if problem and len(old) > 1 and not self._has_lost_its_secret(old):
                continue  # It has a destination, perhaps with a secret that this process can't see.
            if problem:
                self.problems.append(f'"{name}" gets no alerts: {problem}')
                receiver = {"name": name}
            if not old:
                receivers.append(receiver)
            elif old != receiver:
                receivers[positions[name]] = receiver
        # The route that delivers and continues has to end up before the one that stops alerts.
        for route in sorted(fetched["route"]["routes"], key=lambda route: bool(route.get("continue"))):
            routes.insert(0, route)

    def _has_lost_its_secret(self, receiver: Any) -> bool:
        configs = [config for kind in receiver.keys() - {"name"} for config in receiver[kind] or ()]
        files = [Path(config[name]) for config in configs for name in SECRET_FIELDS if name in config]
        if not self.secrets.is_dir() or len(files) < len(configs):
            return False
        return all(file.parent == self.secrets and not self._read_secret(file) for file in files)

    def _complete(self, receiver: Any, *, has_mail_server: bool) -> str:
        """Point it to the secrets of this machine. Return what is missing, so that it doesn't pass as working."""
        for kind in receiver.keys() - {"name"}:
            if kind == "email_configs":
                return "" if has_mail_server else "set smtp_smarthost and smtp_from under `global`."
            configs = [receiver[kind][0]]
            if kind == "slack_configs":
                configs.append(_use_shared_webhook(configs[0]))
            problems = [self._locate_secret(config) for config in configs]
            if all(problems):
                return problems[0]
            receiver[kind] = [configs[problems.index("")]]
        return ""

    def _locate_secret(self, config: Any) -> str:
        if "http_config" in config:
            file = self.token_file or self.secrets / "registry-token"
            config["http_config"]["authorization"]["credentials_file"] = str(file)
            return "" if self._read_secret(file) else f"write the token to {file}."
        [name] = config.keys() & SECRET_FIELDS
        file = self.secrets / Path(config[name]).name
        secret = self._read_secret(file)
        if not secret:
            return f"write its {'routing key' if name == 'routing_key_file' else 'URL'} to {file}."
        config[name] = str(file)
        if name == "url_file" and not self.has_url_files:
            del config[name]
            config["url"] = secret
        return ""


def _use_shared_webhook(config: Any) -> Any:
    shared = copy.deepcopy(config)
    shared["api_url_file"] = "slack"
    shared["footer"] = (
        f"For {config['channel']}, sent with the shared webhook. "
        f"Put that channel's own webhook into {config['api_url_file']}."
    )
    return shared


@lru_cache(maxsize=2)
def outline_registry_routes(text: str) -> list[Any]:
    """Return which alerts go to which receiver, in a form that survives Alertmanager's own spelling."""
    try:
        routes = create_yaml().load(text)["route"].get("routes") or ()
    except YAMLError, KeyError, TypeError:
        raise SyncError("Alertmanager's status has no configuration that can be read.") from None
    return [_outline(route) for route in routes if _is_from_registry(route)]


def _outline(route: Any) -> tuple[Any, ...]:
    children = [_outline(child) for child in route.get("routes") or ()]
    return route.get("receiver"), sorted(route.get("matchers") or ()), children


def _is_unedited(old: Any, generated: Any) -> bool:
    """Whether a receiver such as `webhook: on-call` only lacks its destination, or has an earlier URL."""
    return ": " in generated["name"] and (len(old) == 1 or _drop_urls(old) == _drop_urls(generated))


def _drop_urls(receiver: Any) -> Any:
    plain = _to_plain(receiver)
    for config in plain.get("webhook_configs") or ():
        config.pop("url", None)
    return plain


def _to_plain(configuration: Any) -> Any:
    return json.loads(json.dumps(configuration, default=str))


def _is_text_of(configuration: Any, text: str) -> bool:
    try:
        return bool(_to_plain(create_yaml().load(text)) == _to_plain(configuration))
    except YAMLError:
        return False


def _read_file(file: Path) -> str:
    return file.read_text(encoding="utf-8-sig").strip() if file.is_file() else ""


def _is_from_registry(route: Any) -> bool:
    """Also true of the routes of the file `alertmanager`, which would otherwise send everything a second time."""
    matchers = route.get("matchers") or ()
    if 'integration!=""' in matchers and route.get("receiver") == UNROUTED:
        return True
    names = "".join(matcher for matcher in matchers if matcher.startswith("alertname=~"))
    has_metric = any(matcher.startswith("metric=~") for matcher in matchers)
    return has_metric and "IntegrationCheckFailed|IntegrationCircuitOpen|IntegrationConsumerLag" in names


def _list_receiver_names(route: Any) -> Iterator[str]:
    if route.get("receiver"):
        yield route["receiver"]
    for child in route.get("routes") or ():
        yield from _list_receiver_names(child)
