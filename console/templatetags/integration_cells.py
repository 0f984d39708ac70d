"""What the list of integrations computes from a row. `console/lists/integration_rows.html` draws it."""

from typing import Any

from django import template
from django.utils.safestring import SafeString

from console.integration import status
from console.lists.flow_lines import render_flows
from registry.models.monitoring.health import Health
from registry.telemetry.current import Reading

register = template.Library()
register.filter("flows", render_flows)


@register.filter("status_badge")
def render_status(row: Any) -> SafeString:
    """`row` comes from `status.annotate`."""
    return status.decide(row).render()


@register.filter("headline")
def read_headline(stored_health: Any) -> Reading | None:
    return Health.parse(stored_health).headline
