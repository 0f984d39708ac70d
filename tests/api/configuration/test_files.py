"""The configuration as files: the SDK's commands against a running registry, and the plans behind them."""

import ipaddress
import shlex
import shutil
from pathlib import Path

import pytest
import yaml
from integration_registry.__main__ import main
from integration_registry.records import files

from registry.accounts import tokens
from registry.configuration.resources import RESOURCES
from registry.design.record import SECTIONS
from registry.models import Event, OutboxMessage, Person, System, Team, Token
from tests.sample_data import build_document, get_group

EXAMPLE = Path(__file__).parents[3] / "docs/examples/company"
JSON = "application/json"


@pytest.fixture
def run(transactional_db, live_server, ada, tmp_path, monkeypatch, capsys, settings):
    """`run(command, exit_code)` returns the output. The folder `company` has the example."""
    settings.PUBLIC_URL = live_server.url
    ada.groups.add(get_group("lead-architects"))
    shutil.copytree(EXAMPLE, tmp_path / "company")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("REGISTRY_URL", live_server.url)
    monkeypatch.setenv("NO_PROXY", "*")
    monkeypatch.setenv("REGISTRY_TOKEN", tokens.issue_personal(name="ci", person=ada, by=ada)[1])

    def output(command, exit_code=0):
        code, printed = main(shlex.split(command)), "".join(capsys.readouterr())
        assert code == exit_code, printed
        return printed

    return output


@pytest.fixture
def send(catalog, ada, client_for, settings):
    """`send("plan", text)` sends one configuration file, and returns the body of the response."""
    settings.PUBLIC_URL = "https://registry.example.com"
    settings.WEBHOOK_NETWORKS = [ipaddress.ip_network("127.0.0.1/32")]
    client = client_for(ada)
    return lambda verb, text, **more: client.post(
        f"/api/v1/{verb}", {"configuration": {"a.yaml": text}, **more}, JSON
    ).json()


def list_actions(body):
    assert body["configuration"]["problems"] == []
    return [f"{change['action']} {change['subject']}" for change in body["configuration"]["changes"]]


def test_the_sdk_knows_every_list_and_none_is_a_section_of_records():
    assert set(RESOURCES) == files.LISTS
    assert not files.LISTS & set(SECTIONS)


@pytest.mark.long("authoring")
def test_a_folder_is_planned_applied_once_and_pulled_back(run):
    events = Event.objects.count()
    plan = run("plan company")
    assert 'teams[checkout]: create\n  + name: "Checkout"' in plan
    assert "orders-to-payments: create, submit for review" in plan
    assert "--secrets-to" in run("apply company --yes -m First", 2)
    assert (Event.objects.count(), Team.objects.count(), Token.objects.count()) == (events, 0, 1)

    assert "reg_" not in run("apply company --yes -m First --secrets-to secrets")
    secret_file = Path("secrets/service-tokens.order-service.production.pods")
    assert tokens.find(secret_file.read_text()) is not None
    assert secret_file.stat().st_mode & 0o777 == 0o600
    events = Event.objects.count()
    assert "Configuration: 0 to change" in run("apply company --yes")
    run("lint company")
    run("pull --configuration --records --to copy")
    run("diff copy --prune --fail-on change")
    assert Event.objects.count() == events

    teams = Path("copy/configuration/teams.yaml")
    teams.write_text(f"# ours\n{teams.read_text()}")
    assert "unchanged" in run("pull --configuration --to copy")
    Team.objects.filter(slug="checkout").update(name="Till")
    assert '~ name: "Till" -> "Checkout"' in run("diff copy --fail-on change", 1)
    assert "--force" in run("pull --configuration --to copy", 1)
    run("pull --configuration --to copy --force")
    assert "name: Till" in teams.read_text()
    assert "Nothing was written" in run("pull --configuration --to company", 1)


PULL = "pull --configuration --to copy"
TEAMS = Path("copy/configuration/teams.yaml")


def set_contact(contact):
    Team.objects.filter(slug="payments").update(contact=contact)


@pytest.mark.long("authoring")
def test_pull_brings_a_value_that_was_set_or_cleared_in_the_console(run, catalog):
    set_contact("")
    run(PULL)
    TEAMS.write_bytes(TEAMS.read_bytes().replace(b"\n", b"\r\n"))
    for contact in ("Desk 4", ""):
        set_contact(contact)
        assert f"{TEAMS}: written" in run(PULL)
        assert ("Desk 4" in TEAMS.read_text()) is bool(contact)
        assert "keeps" not in run("diff copy --prune --fail-on change")


@pytest.mark.long("authoring")
def test_pull_refuses_an_edited_file_until_it_is_applied(run, catalog):
    run(PULL)
    TEAMS.write_text(TEAMS.read_text().replace("name: Payments", "name: Pay"))
    System.objects.update(description="New")
    texts = [path.read_text() for path in TEAMS.parent.iterdir()]
    assert f"{TEAMS} has changed since it was pulled" in run(PULL, 1)
    assert [path.read_text() for path in TEAMS.parent.iterdir()] == texts
    run("apply copy --yes")
    run(PULL)
    set_contact("Desk 4")
    assert f"{TEAMS}: written" in run(PULL)

    TEAMS.write_text("# Teams are managed in the console.\n")
    run(PULL, 1)


@pytest.mark.long("authoring")
def test_a_file_without_a_checksum_gets_one_only_while_it_matches(run, catalog):
    set_contact("Desk 4")
    run(PULL)
    old_text = TEAMS.read_text().partition("\n")[2]
    TEAMS.write_text(old_text)
    assert "unchanged" in run(PULL)
    set_contact("Desk 5")
    assert f"{TEAMS}: written" in run(PULL)
    TEAMS.write_text(old_text)
    run(PULL, 1)


@pytest.mark.long("authoring")
def test_pull_leaves_a_file_that_only_states_some_fields(run, catalog):
    run(PULL)
    text = yaml.safe_dump({"teams": [{"slug": slug} for slug in Team.objects.values_list("slug", flat=True)]})
    TEAMS.write_text(text)
    assert "teams[payments]: keeps what its file leaves out: name" in run(PULL)
    assert TEAMS.read_text() == text
    assert f"{TEAMS}: written" in run(f"{PULL} --force")


@pytest.mark.long("authoring")
def test_a_mistake_in_one_file_is_named_and_nothing_of_the_folder_is_saved(run):
    Path("company/more.yaml").write_text("systems:\n  - slug: crm\n    name: CRM\n    team: sales\n")
    line = "company/more.yaml:4: error: systems[crm].team: there is no team 'sales'. Correct the name, or add the team."
    assert line in run("apply company --yes -m First --secrets-to secrets", 1)
    assert "::error file=company/more.yaml,line=4," in run("lint company --format github", 1)
    assert not Team.objects.exists()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "line", "words"),
    [
        ("teams:\n- slug: a\n  name: A\n  lead: [cora]", 4, "teams.lead: is not a field. Did you mean leads?"),
        ("systems: []\nteam: []", 2, "team: is not a list of the configuration. Did you mean teams?"),
        ("teams:\n- slug: a\n  name: 2024", 3, "teams.name: is not text. Put it in quotes"),
        ("teams:\n- slug: a", 2, "teams[a].name: is missing."),
        ("teams:\n- name: A", 2, "teams.slug: is missing."),
        ("teams:\n- slug: platform\n  is_platform:", 3, "teams.is_platform: is neither true nor false."),
        ("teams:\n- payments", 2, "teams: has an entry without fields."),
        ("teams:\n", 1, "teams: is not a list."),
        ("teams:\n- slug: a\n\tname: A", 3, "a tab indents this line"),
        ("teams:\n- {slug: a, name: A}\n- {slug: a, name: B}", 3, "teams[a]: is also in a.yaml, line 2."),
        ("teams:\n- slug: a\n  name: A\n  leads: [kim]", 4, "there is no person 'kim'."),
        ("\nteams:\n- {slug: payments, delete: true}", 3, "in use by systems: Payment Service. Give them to another"),
        ("people:\n- {username: ada, roles: []}", 2, "You can't remove your own right"),
        ("house-rules:\n- id: a\n  require:\n    sla.rpo:\n      most: 1", 5, "require.sla.rpo.most"),
    ],
)
def test_bad_input_names_file_line_and_remedy_and_changes_nothing(send, text, line, words):
    events, good_file = Event.objects.count(), {"b.yaml": "environments: [{slug: qa, name: QA}]"}
    body = {"configuration": {"a.yaml": text, **good_file}}
    [problem] = send("plan", text, **body)["configuration"]["problems"]
    assert (problem["file"], problem["line"]) == ("a.yaml", line)
    assert words in f"{problem['path']}: {problem['message']} {problem['fix']}"
    assert [error["pointer"] for error in send("apply", text, **body)["errors"]] == [f"a.yaml:{line}"]
    assert Event.objects.count() == events
    assert list_actions(send("plan", good_file["b.yaml"])) == ["create environments[qa]"]


def test_a_refused_record_takes_the_configuration_back(send, ada):
    ada.groups.add(get_group("lead-architects"))
    refusal = send("apply", "teams: [{slug: a, name: A}]", files={"x.yaml": "overview: {colour: red}"})
    assert refusal["status"] == 422
    assert not Team.objects.filter(slug="a").exists()


def test_a_plan_sends_no_invitation_and_shows_no_secret(send):
    text = """
        people: [{username: kim, email: kim@example.com}]
        webhooks: [{name: Chat, format: slack, url: "https://127.0.0.1/hidden", kinds: [review.signed]}]
        service-tokens: [{name: a, system: order-service, environment: staging}]
    """
    messages, plan = OutboxMessage.objects.count(), send("plan", text)
    assert len(list_actions(plan)) == 3
    assert "hidden" not in str(plan) and "reg_" not in str(plan)
    assert OutboxMessage.objects.count() == messages
    send("apply", text)
    assert list_actions(send("plan", text)) == []


def test_absent_fields_keep_their_values_and_null_clears(send):
    Person.objects.filter(username="ivy").update(is_active=False)
    assert list_actions(send("apply", "teams: [{slug: platform}]\npeople: [{username: ivy}]")) == []
    send("apply", "teams: [{slug: platform, leads: null, members: null}]")
    team = Team.objects.get(slug="platform")
    assert (team.is_platform, team.memberships.count()) == (True, 0)


def test_the_plan_shows_a_field_that_follows_from_a_stated_one(send):
    send("apply", "teams: [{slug: risk, name: Risk, members: [cora, paul]}]")
    [change] = send("plan", "teams: [{slug: risk, leads: [cora]}]")["configuration"]["changes"]
    assert change["before"] == {"leads": [], "members": ["cora", "paul"]}
    assert change["after"] == {"leads": ["cora"], "members": ["paul"]}


def test_entries_may_refer_to_later_ones(send):
    text = "environments: [{slug: b, name: B, promoted_from: a}, {slug: a, name: A}]"
    assert list_actions(send("apply", text)) == ["create environments[b]", "create environments[a]"]


def test_prune_deletes_only_from_the_lists_in_the_files(send):
    text = "systems: [{slug: order-service, name: Order Service, team: checkout}]"
    assert list_actions(send("plan", text)) == []
    assert list_actions(send("apply", text, prune=True)) == ["delete systems[payment-service]"]
    assert (System.objects.count(), Team.objects.count()) == (1, 3)


def test_an_outdated_plan_is_not_applied(send):
    text = "teams: [{slug: payments, name: Pay, contact: null}]"
    state = send("plan", text)["configuration"]["state"]
    Team.objects.filter(slug="payments").update(contact="#pay")
    assert send("apply", text, configuration_state=state)["status"] == 409


def test_a_source_waits_for_the_approval_of_its_topic(send):
    text = """
        brokers: [{slug: bus, environment: staging, kind: kafka, url: "kafka://127.0.0.1:9092"}]
        dead-letter-sources: [{integration: feed, environment: staging, broker: bus, topic: t, place: t.dead}]
    """
    record = yaml.safe_dump(build_document(topics=[{"name": "t"}]))
    assert list_actions(send("plan", text, files={"feed.yaml": record}))[1] == (
        "wait dead-letter-sources[staging/bus/t.dead]"
    )
    assert send("plan", text)["configuration"]["problems"][0]["message"] == "there is no integration 'feed'."


def test_an_architect_can_neither_read_nor_change_what_is_for_administrators(catalog, ann, client_for):
    client = client_for(ann)
    assert "people" in client.get("/api/v1/configuration").json()["not_allowed"]
    body = {"configuration": {"a.yaml": "people: [{username: cora}]\nteams: [{slug: a, name: A}]"}}
    assert [error["detail"] for error in client.post("/api/v1/apply", body, JSON).json()["errors"]] == [
        "people: Only administrators and auditors can list people.",
        "teams[a]: Only administrators can change teams, systems and environments.",
    ]


def test_configuration_does_not_show_an_external_architect_a_foreign_record(approved, mallory, client_for):
    mallory.groups.add(get_group("architects"))
    Person.objects.filter(pk=mallory.pk).update(is_external=True)
    body = {"configuration": {"a.yaml": "systems: [{slug: a, name: A}]"}, "files": {"orders-to-payments.yaml": "{}"}}
    response = client_for(mallory).post("/api/v1/plan", body, JSON)
    assert response.json()["configuration"]["problems"][0]["message"].startswith("External users can't")
    assert response.json()["items"][0]["state"] == "new"


SECRET_URL = "amqp://shop:s3cret@bus.example.com"
MASKED_LISTS = {
    "a description": {"systems": [{"slug": "bus", "name": "Bus", "description": f"Run it at {SECRET_URL}"}]},
    "a text that its mask makes too long": {
        "teams": [{"slug": "bus", "name": "Bus", "contact": SECRET_URL * 8 + "x" * 20}]
    },
    "a choice": {"custom-fields": [{"slug": "bus", "name": "Bus", "kind": "choice", "choices": [SECRET_URL, "none"]}]},
    "the name of a rule": {
        "approval-rules": [{"name": SECRET_URL, "weight": 7, "minimums": {"author": 1, "approver": 1}}]
    },
    "the name of a token": {
        "service-tokens": [{"system": "order-service", "environment": "production", "name": SECRET_URL}]
    },
}


@pytest.mark.parametrize("lists", MASKED_LISTS.values(), ids=list(MASKED_LISTS))
def test_masked_text_is_applied_once(send, lists):
    applied = send("apply", yaml.safe_dump(lists))
    assert len(list_actions(applied)) == 1
    assert list_actions(send("plan", yaml.safe_dump(lists))) == []
    changed = send("plan", yaml.safe_dump(lists).replace("bus.example", "bus2.example"))
    assert changed["configuration"]["unchanged"] == 0


def test_text_that_an_earlier_release_stored_unmasked_is_no_change(send):
    System.objects.create(slug="bus", name="Bus", description=f"Run it at {SECRET_URL}")
    assert list_actions(send("plan", yaml.safe_dump(MASKED_LISTS["a description"]))) == []


@pytest.mark.long("authoring")
def test_a_pulled_file_is_refused_until_it_has_the_change_of_a_colleague(run, catalog):
    set_contact("Desk 4")
    run(PULL)
    TEAMS.write_text(TEAMS.read_text().replace("name: Payments", "name: Pay # shorter"))
    set_contact("Desk 5")
    assert "teams[payments].contact: has changed since" in run("apply copy --yes --force", 1)
    assert Team.objects.get(slug="payments").contact == "Desk 5"
    TEAMS.write_text(TEAMS.read_text().replace("Desk 4", "Desk 5"))
    run("apply copy --yes")
    set_contact("Desk 6")
    TEAMS.write_text(TEAMS.read_text().replace("Desk 5", "Desk 6"))
    run(PULL)
    TEAMS.write_text(TEAMS.read_text().replace("Desk 6", "Desk 7"))
    run("apply copy --yes")
    assert "# shorter" in TEAMS.read_text()
    assert Team.objects.get(slug="payments").contact == "Desk 7"
