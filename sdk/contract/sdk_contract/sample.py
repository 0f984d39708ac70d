"""Splits the cases for a quick run, which leaves out most variants of the slowest groups."""

from .cases import CASES, Case

_SLOW_GROUPS = ("repeats", "overrides")
_KEPT_VARIANTS = ("", "idempotent true, no key", "401", "a day ahead", "out of bounds")


def _is_in_sample(case: Case) -> bool:
    return case.about not in _SLOW_GROUPS or case.name.partition(": ")[2] in _KEPT_VARIANTS


SAMPLE = [case for case in CASES if _is_in_sample(case)]
OTHER_VARIANTS = [case for case in CASES if not _is_in_sample(case)]
