"""The rules for design records. A rule is a small function, and its docstring is its help page."""

from ..record.findings import Finding, Severity
from . import (  # each import puts its rules on the list
    availability,
    breaker,
    completeness,
    contracts,
    definitions,
    events,
    invisible_characters,
    keyless_writes,
    limits,
    monitoring,
    notes,
    operation_policies,
    parties,
    privacy,
    retry,
    testing,
    timeouts,
    topics,
    unread_text,
)
from .across import CrossFinding, check_across, survey
from .base import RULES, Catalog, Rule, Scope, check, sort_findings
from .facts import Call, Event, Facts, Numbers, Owner, Topic, collect_facts
from .impact import Impact, assess_impact
from .landscape import CROSS_RULES, Landscape
from .merging import merge_equal_findings
