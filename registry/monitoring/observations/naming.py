"""Decides which system a name in the telemetry is. Where that isn't certain, the name stands for itself."""

from collections import defaultdict
from collections.abc import Sequence
from functools import cache

from registry.models import NameRule, ObservedPair, System
from registry.telemetry.instrumentation import BY_NAME
from registry.telemetry.names import NO_NAME, Address, Matcher, find_pattern, parse_address


class Names:
    """The systems, and what people decided about names."""

    def __init__(self) -> None:
        rules = list(NameRule.objects.values_list("name", "callee", "system__slug", "is_separate"))
        matcher = Matcher(System.objects.values_list("slug", "name"))
        self.find_system = cache(matcher.find_system)
        self.suggest_system = cache(matcher.suggest_system)
        self.aliases = {name: slug for name, _, slug, _ in rules if slug}
        self.separate_names = {name for name, *_, is_separate in rules if is_separate}
        self.ignored = {(name, callee) for name, callee, slug, is_separate in rules if not (slug or is_separate)}

    def is_ignored(self, consumer: str, provider: str) -> bool:
        return not self.ignored.isdisjoint({(consumer, ""), (provider, ""), (consumer, provider)})


class Resolver:
    """Knows all names of one server, because a name is only certain if no other could be meant."""

    def __init__(self, names: Names, pairs: Sequence[ObservedPair]) -> None:
        self.names = names
        texts = {text for pair in pairs for text in (pair.client_name, pair.server_name)}
        self.namespaces = {parse_address(text).namespace for text in texts} - {""}
        self.addresses = {text: parse_address(text, self.namespaces) for text in texts}
        self.namespaces_by_name: dict[str, set[str]] = defaultdict(set)
        self.ports: dict[tuple[str, str], set[str]] = defaultdict(set)
        self.hosts_by_pattern: dict[str, set[str]] = defaultdict(set)
        for pair in pairs:
            address = self.addresses[pair.server_name]
            self.namespaces_by_name[address.name] |= {address.namespace} - {""}
            self.ports[address.name, BY_NAME[pair.source].protocol] |= {address.port} - {""}
        for address in self.addresses.values():
            self.hosts_by_pattern[find_pattern(address.name)].add(address.name)

    def resolve_consumer(self, text: str) -> tuple[str, bool]:
        """Return the slug of the system, or else the name under which it is listed, and whether it is a system."""
        return self._resolve(text, self.addresses[text].name, is_certain=True)

    def resolve_provider(self, pair: ObservedPair, designed: Sequence[tuple[Address, str]]) -> tuple[str, bool]:
        """`designed` are the hosts of the consumer's contracts, with their providers. They come before a name."""
        text = pair.server_name
        address = self.addresses[text]
        hosts = [(self.read_host(host), provider) for host, provider in designed]
        has_namespaces = len(self.namespaces_by_name[address.name]) > 1
        has_ports = len(self.ports[address.name, BY_NAME[pair.source].protocol]) > 1
        providers = {
            provider
            for host, provider in hosts
            if host.name == address.name != ""
            and not host.contradicts(address)
            and (host.namespace or not (has_namespaces and address.namespace))
            and (host.port or not (has_ports and address.port))
        }
        if len(providers) == 1 and text not in self.names.aliases and text not in self.names.separate_names:
            return providers.pop(), True
        # A contract names a host of this name, but in another namespace, which is the field at index 1.
        is_elsewhere = any(
            host.name == address.name and host[1] and address[1] not in ("", host[1]) for host, _ in hosts
        )
        name = (
            f"{address.name}.{address.namespace}"
            if address.namespace and (has_namespaces or is_elsewhere)
            else address.name
        )
        name += f":{address.port}" if address.port and has_ports else ""
        return self._resolve(text, name, is_certain=name == address.name)

    def read_host(self, host: Address) -> Address:
        """Read the host of a base URL as the telemetry's names are read."""
        return host if host.namespace else parse_address(host.name, self.namespaces)._replace(port=host.port)

    def _resolve(self, text: str, name: str, *, is_certain: bool) -> tuple[str, bool]:
        if not text:
            return NO_NAME, False
        if text in self.names.separate_names:
            return f"{text} (separate)" if self.names.find_system(text) == text else text, False
        pattern = find_pattern(self.addresses[text].name)
        spellings = (text, name, text.rpartition(":")[0], pattern)
        slug = next((self.names.aliases[spelling] for spelling in spellings if spelling in self.names.aliases), "")
        if slug := slug or (self.names.find_system(name) if is_certain else ""):
            return slug, True
        return pattern if pattern and len(self.hosts_by_pattern[pattern]) > 1 else name, False
