"""Where the registry decides differently than a peer on purpose."""

import re

from registry.design.compatibility import Effect

from .peers import Pair

MORE_LENIENT = {
    "a new optional field is harmless": r"PROPERTY_(ADDED_TO|REMOVED_FROM)_OPEN|dependent-schema-added",
    "a keyword without effect is no change": (
        r"parameter_max_(items_)?updated.*decreased|explode_changed|request_numericrange_exclusive_m.._set"
        r"|bearer_format_changed|Detect (removed boolean|changes to) additional items"
    ),
    "a response that promises more is harmless": (
        r"header_required_increased|response_minlength_increased|apiresponse_decreased"
    ),
    "the API sends its webhooks": r"webhook_operation.*request-body-became-required",
    "names that are not sent may change": (
        r"incompatible_operation_id|body_any_of_media_type|Detect incompatible field type change"
    ),
}
"""Patterns for the peers' names of pairs and changes that the registry calls harmless."""
STRICTER = {
    "a removed field breaks": r" was removed\.",
    "the names in a discriminator count": r"discriminator.*(limited to|can no longer be|can now be)",
    "another address breaks": r" Address:",
    "another default breaks": r"now has the default|changed defaultValue",
    "another Avro namespace breaks": r"the namespace is now",
    "another field number breaks": r"now has the number",
}
"""Patterns for the registry's sentences about changes that peers call harmless."""


def find_policy(pair: Pair, effects: list[Effect]) -> str:
    """Return the policy that explains a disagreement, or "" unless policies explain all of it."""
    policies = MORE_LENIENT if pair.is_breaking else STRICTER
    sentences = [str(effect) for effect in effects if effect.verdict == "breaking"]
    reasons = [f"{pair.name} {reason}" for reason in (pair.reasons if pair.is_breaking else sentences)]
    names = [next((name for name, pattern in policies.items() if re.search(pattern, reason)), "") for reason in reasons]
    return names[0] if names and all(names) else ""
