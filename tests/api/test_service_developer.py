"""The guide for service developers: its program runs, and its table contains every setting."""

import re
from pathlib import Path
from typing import Any

import pytest

from api.releases.shapes import ContractSettings
from registry.design.record.policy import LIVE_PARTS
from registry.models import Integration, Release
from registry.releases.dialects.base import WAIT_SETTINGS
from tests.api.conftest import TokenFactory

DOCS = Path(__file__).parents[2] / "docs"
GUIDE = (DOCS / "services" / "rest.md").read_text(encoding="utf-8")
REFERENCE = (DOCS / "reference" / "live-settings.md").read_text(encoding="utf-8")


@pytest.fixture
def program(monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    """The names that the guide's program defines."""
    monkeypatch.setenv("REGISTRY_TOKEN", "")
    [text] = [block for block in re.findall(r"```python\n(.*?)```", GUIDE, re.DOTALL) if "def follow(" in block]
    defined: dict[str, Any] = {}
    exec(text, defined)
    return defined


def test_guide_program_reads_settings_then_detects_no_change(
    transactional_db: None,
    live_server: Any,
    approved: Integration,
    issue_service_token: TokenFactory,
    program: dict[str, Any],
) -> None:
    program["TOKEN"] = issue_service_token("order-service", "production")[1]
    program["ADDRESS"] = f"{live_server.url}/api/v1/settings/orders-to-payments"
    body, etag = program["read"]()
    assert body == bytes(Release.objects.get(environment__slug="production").body)
    assert program["read"](etag) is None


def list_table_fields() -> set[str]:
    """Return the fields in the table's first column. A name without a part has the part of the first in its row."""
    section = REFERENCE.partition("\n## Fields\n")[2].partition("\nBeside `contracts`")[0]
    fields: set[str] = set()
    for cell in re.findall(r"^\| (`.*?) \|", section, re.MULTILINE):
        names = re.findall(r"`([\w.]+)", cell)
        part, dot, _ = names[0].rpartition(".")
        fields |= {name if "." in name else f"{part}{dot}{name}" for name in names}
    return fields


def test_guide_table_names_every_setting() -> None:
    policy_fields = {f"{name}.{field}" for name, part in LIVE_PARTS.items() for field in part.model_fields}
    contract_fields = set(ContractSettings.model_fields) - set(LIVE_PARTS) - {"consumer", "provider", "graphql"}
    contract_fields |= {"graphql.retries_only_queries", "graphql.operations", "graphql.caller_error_codes"}
    # Clients read `delays_ms` instead of the values it is computed from. The row of the limits covers their actions.
    delay_inputs = {f"retry.{field}" for field in WAIT_SETTINGS}
    limit_actions = {field for field in policy_fields if re.fullmatch(r"rate_limit\.\w+_action", field)}
    expected = (policy_fields | contract_fields | {"circuit_breaker.forced"}) - delay_inputs - limit_actions
    assert list_table_fields() == expected
