"""The SDK's server for coding agents, with the official client and a running registry."""

import sys
from contextlib import contextmanager
from pathlib import Path

import integration_registry
import pytest
from anyio.from_thread import start_blocking_portal
from integration_registry.__main__ import main
from integration_registry.mcp_server import build_server
from mcp import Client, StdioServerParameters

from registry.accounts import tokens
from registry.models import Event, Integration, Review, Revision

SLUG = "orders-to-payments"
pytestmark = pytest.mark.django_db(transaction=True)


class Agent:
    def __init__(self, portal, client):
        self.portal, self.client = portal, client

    def call(self, tool, **arguments):
        answer = self.portal.call(self.client.call_tool, tool, arguments)
        assert not answer.is_error, answer.content
        return answer.structured_content

    def get_error(self, tool, **arguments):
        answer = self.portal.call(self.client.call_tool, tool, arguments)
        assert answer.is_error
        return answer.content[0].text


@contextmanager
def connect(server):
    with start_blocking_portal() as portal, portal.wrap_async_context_manager(Client(server)) as client:
        yield Agent(portal, client)


@pytest.mark.long("authoring")
def test_agent_finds_checks_and_saves_a_draft_through_the_command(live_server, approved, ann):
    environment = {
        "REGISTRY_URL": live_server.url,
        "REGISTRY_TOKEN": tokens.issue_personal(name="agent", person=ann, by=ann)[1],
        "PYTHONPATH": str(Path(integration_registry.__file__).parents[1]),
    }
    command = StdioServerParameters(command=sys.executable, args=["-m", "integration_registry", "mcp"], env=environment)
    with connect(command) as agent:
        tools = agent.portal.call(agent.client.list_tools).tools
        assert [tool.name for tool in tools if not tool.annotations.read_only_hint] == ["save_draft"]
        assert len(tools) == 6
        assert SLUG in str(agent.call("search", query="payments")["groups"])
        assert "contracts" in agent.call("read_schema")["sections"]
        assert "connect_ms" in str(agent.call("read_schema", section="contracts")["$defs"])

        events = Event.objects.count()
        newest = agent.call("read_record", integration=SLUG)
        invalid = newest["record"].replace("connect_ms: 500", "connect_ms: soon")
        [finding] = agent.call("check_record", integration=SLUG, record=invalid)["findings"]
        assert "connect_ms: soon" in invalid.splitlines()[finding["line"] - 1]
        assert f"line {finding['line']}" in agent.get_error("show_impact", integration=SLUG, record=invalid)
        changed = newest["record"].replace("path: /payments", "path: /charges")
        assert agent.call("show_impact", integration=SLUG, record=changed)["verdict"] == "breaking"
        assert Event.objects.count() == events

        saved = agent.call("save_draft", integration=SLUG, record=changed, state=newest["state"])
        assert saved["action"] == "start_draft"
        assert "/charges" in str(Revision.objects.get(state="draft").document)
        assert not Review.objects.open().exists()
        assert agent.call("read_record", integration=SLUG, version="in-force")["state"] is None
        for state in (newest["state"], "new"):
            assert "Read it again" in agent.get_error("save_draft", integration=SLUG, record="name: X", state=state)
        assert agent.call("save_draft", integration="fresh", record="name: Fresh", state="new")["action"] == "create"


@pytest.mark.long("authoring")
def test_refusals_reach_the_agent_with_their_reason(live_server, approved, ann, monkeypatch):
    monkeypatch.setenv("NO_PROXY", "*")
    secrets = [tokens.issue_personal(name="agent", person=ann, by=ann, is_read_only=True)[1]]
    with connect(build_server(live_server.url, lambda: secrets[-1])) as agent:
        assert agent.call("read_record", integration=SLUG)["version"] == "1.0"
        assert "read" in agent.get_error("save_draft", integration="fresh", record="name: Fresh", state="new")
        assert not Integration.objects.filter(slug="fresh").exists()
        assert "/integrations/nothing" in agent.get_error("read_record", integration="nothing")
        assert "pattern" in agent.get_error("read_record", integration="../dead-letters")
        assert "Choose from" in agent.get_error("read_schema", section="nothing")
        secrets.append("reg_unknown")
        assert "unknown, expired or revoked" in agent.get_error("search", query="orders")


@pytest.mark.slow
def test_command_names_the_extra_if_it_is_missing(monkeypatch, capsys):
    monkeypatch.setenv("REGISTRY_TOKEN", "reg_unused")
    monkeypatch.delitem(sys.modules, "integration_registry.mcp_server")
    monkeypatch.setitem(sys.modules, "mcp.server.mcpserver", None)
    assert main(["mcp", "--url", "http://127.0.0.1"]) == 2
    assert "pip install 'mcp>=2.4,<3'" in capsys.readouterr().err
