"""The rules for design records. A rule is a small function, and its docstring is its help page."""

# Each import registers its rules. Their order is that of the findings about one field, which programs see.
# isort: off
from .operating import availability
from .calls import breaker
from . import completeness
from .interfaces import contracts, definitions, events, files
from .texts import invisible_characters
from .calls import keyless_writes, limits
from .operating import monitoring, alert_routes, alert_thresholds, refused_calls
from .texts import notes
from .calls import operation_policies, graphql
from . import parties, involved_systems
from .texts import privacy
from .calls import retry, timeouts
from .operating import testing
from .interfaces import topics
from .texts import unread_text

# isort: on
from ..record.findings import Finding, Severity
from .across.checking import CrossFinding, check_across, survey
from .across.facts import Call, Event, Facts, Numbers, Owner, Topic, collect_facts
from .across.impact import Impact, assess_impact
from .across.landscape import CROSS_RULES, Landscape
from .base import RULES, Catalog, Rule, Scope
from .checking import check, sort_findings
from .merging import merge_equal_findings
