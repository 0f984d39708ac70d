"""An author and a provider take turns. A plain model says what the record holds after each newer file."""

import copy
import itertools
import json
import random

import pytest

from registry.authoring import revisions
from registry.design.record import documents
from registry.importers.reading import archives
from registry.models import Description
from tests import sample_data
from tests.console.browsing import sign_in
from tests.console.importing.imported import get_current_draft
from tests.console.importing.previews import IMPORT_INTO_DRAFT, resubmit, upload_file
from tests.console.marks import select
from tests.registry.importers.keyless_writes import KEY, PAYOUTS
from tests.registry.importers.keyless_writes import describe as describe_writes

SLUG = "orders-to-payments"
SYNC = f"/api/v1/integrations/{SLUG}/descriptions?filename=pets.json&contract=pets"
STATUSES = ("400", "404", "409", "422", "503")
SERVER = "https://pets.example.com"


class Model:
    """Operations have numbers here, which neither the file nor the record knows."""

    def __init__(self, seed, *, prefers_file):
        self.chance, self.numbers, self.prefers_file = random.Random(seed), itertools.count(), prefers_file
        self.file: dict[int, dict[str, str]] = {}
        self.record, self.last_file = {}, {}
        self.statuses, self.actions, self.last_statuses = {"404", "409"}, {}, set()
        for _ in range(4):
            self.add_operation(self.file)

    def invent(self, field):
        return {"name": "op-{}", "path": "/things{}", "summary": "Text {}"}[field].format(next(self.numbers))

    def add_operation(self, operations):
        operations[next(self.numbers)] = {field: self.invent(field) for field in ("name", "path", "summary")}

    def edit(self, operations, fields):
        """Change one field of some operations, and add or delete one."""
        for number in self.chance.sample(sorted(operations), min(3, len(operations))):
            field = self.chance.choice(fields)
            operations[number][field] = 100 * next(self.numbers) if field == "read_ms" else self.invent(field)
        if len(operations) > 2 and self.chance.random() < 0.5:
            del operations[self.chance.choice(sorted(operations))]
        if self.chance.random() < 0.5:
            self.add_operation(operations)

    def let_author_edit(self):
        self.edit(self.record, ["name", "summary", "read_ms"])
        for status in sorted(self.actions):
            if self.chance.random() < 0.3:
                del self.actions[status]
            elif self.chance.random() < 0.5:
                self.actions[status] = "escalate"

    def let_provider_edit(self):
        self.edit(self.file, ["name", "path", "summary"])
        self.statuses ^= {self.chance.choice(STATUSES)}

    def take_file(self):
        for number, operation in self.file.items():
            if number not in self.last_file:
                self.record[number] = dict(operation)
            elif own := self.record.get(number):
                for field, value in operation.items():
                    old = self.last_file[number][field]
                    if value != old and (own[field] == old or (self.prefers_file and field != "name")):
                        own[field] = value
        for status in self.statuses - self.last_statuses:
            self.actions.setdefault(status, None)
        if self.prefers_file:
            for number in self.last_file.keys() - self.file.keys():
                self.record.pop(number, None)
            for status in self.last_statuses - self.statuses:
                self.actions.pop(status, None)
        self.last_file, self.last_statuses = copy.deepcopy(self.file), set(self.statuses)

    def write_file(self):
        responses = {status: {"description": "Failed"} for status in self.statuses}
        paths = {}
        for operation in self.file.values():
            call = {"operationId": operation["name"], "summary": operation["summary"], "responses": responses}
            paths[operation["path"]] = {"get": call}
        return json.dumps({"openapi": "3.1.0", "info": {"title": "Pets"}, "paths": paths})

    def write_contract(self):
        operations, policies = [], []
        for own in self.record.values():
            operations.append({"method": "GET", **{field: own[field] for field in ("name", "path", "summary")}})
            if "read_ms" in own:
                policies.append({"operation": own["name"], "timeouts": {"read_ms": own["read_ms"]}})
        errors = [{"status": status, "notes": "Failed", "action": action} for status, action in self.actions.items()]
        return {"operations": operations, "errors": errors, "policy": {"operations": policies}}


def load_contract():
    return get_current_draft(SLUG).record.contracts[-1]


def summarize(contract):
    return set(contract.operations), set(contract.errors), set(contract.policy.operations)


def save_contract(person, **fields):
    draft = get_current_draft(SLUG)
    document = documents.dump(draft.record)
    document["contracts"][-1] |= fields
    revisions.save(draft, document, by=person, if_match=draft.etag)


def import_in_console(browser, content):
    page = upload_file(browser, content, "pets.json", IMPORT_INTO_DRAFT)
    assert resubmit(browser, page, create="1", contract="pets").status_code == 302


def sync(client, content, query=""):
    response = client.post(SYNC + query, content, content_type="application/octet-stream")
    assert response.status_code == 200, response.content
    return response.json()


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("way", ["console", "sync"])
@pytest.mark.parametrize(
    "seed", [*range(3), *(pytest.param(n, marks=pytest.mark.long("sweeps")) for n in range(3, 25))]
)
def test_the_authors_edits_stay_unless_the_file_changes_the_same_thing(integration, ann, client_for, way, seed):
    model = Model(seed, prefers_file=way == "sync")
    for _ in range(5):
        if way == "sync":
            sync(client_for(ann), model.write_file())
        else:
            import_in_console(sign_in(ann), model.write_file())
        model.take_file()
        [expected] = documents.parse({"contracts": [model.write_contract()]}).contracts
        contract = load_contract()
        assert summarize(contract) == summarize(expected)
        assert len(contract.operations) == len(expected.operations)
        model.let_author_edit()
        save_contract(ann, **model.write_contract())
        model.let_provider_edit()


def describe_pets(summary, url=SERVER):
    call = {"summary": summary, "responses": {"409": {"description": "Taken"}}}
    paths = {"/pets": {"get": call}}
    return json.dumps({"openapi": "3.1.0", "info": {"title": "Pets"}, "servers": [{"url": url}], "paths": paths})


@pytest.mark.parametrize("way", ["console", "sync"])
def test_what_an_earlier_release_filled_in_is_not_removed(as_owner, integration, ann, client_for, way):
    sync(client_for(ann), describe_pets("Old"))
    filled_in = {
        "base_urls": [{"environment": "production", "url": SERVER}],
        "errors": [{"status": "409", "action": "skip_as_duplicate", "notes": "Taken"}],
        "authentication": {"type": "api_key", "header": "X-Key"},
    }
    stored = Description.objects.defer(None).get()
    stored.document["contracts"][0] |= filled_in
    stored.save(update_fields=["document"])
    save_contract(ann, **filled_in)
    assert not sync(client_for(ann), describe_pets("Old"))["changed"]

    if way == "sync":
        sync(client_for(ann), describe_pets("New"))
    else:
        import_in_console(sign_in(ann), describe_pets("New"))

    contract = documents.dump(load_contract())
    assert contract["operations"][0]["summary"] == "New"
    assert {name: contract[name] for name in filled_in} == filled_in


def test_a_url_keeps_its_answer_and_another_host_is_a_new_question(integration, ann, client_for):
    client = client_for(ann)
    sync(client, describe_pets("A"), f"&environment=production={SERVER}")
    sync(client, describe_pets("A", f"{SERVER}/v2"))
    assert documents.dump(load_contract().base_urls) == [{"environment": "production", "url": f"{SERVER}/v2"}]

    [description] = sync(client, describe_pets("A", "https://pets-acc.example.com"))["items"]

    assert documents.dump(load_contract().base_urls) == [
        {"environment": "production", "url": f"{SERVER}/v2"},
        {"url": "https://pets-acc.example.com"},
    ]
    assert "none of your environments for https://pets-acc.example.com" in str(description["notes"])


def test_the_same_file_can_bring_the_answers(integration, ann, client_for):
    client, answer = client_for(ann), f"&environment=staging={SERVER}"
    sync(client, describe_pets("A"))

    assert sync(client, describe_pets("A"), answer)["changed"]
    assert not sync(client, describe_pets("A"), answer)["changed"]
    assert documents.dump(load_contract().base_urls) == [{"environment": "staging", "url": SERVER}]


def test_the_same_file_can_leave_its_url_out(integration, ann, client_for):
    sync(client_for(ann), describe_pets("A"))

    sync(client_for(ann), describe_pets("A"), f"&environment=-={SERVER}")

    assert load_contract().base_urls == ()


@pytest.mark.long("importing")
def test_a_later_file_has_the_earlier_encoding(integration, ann, client_for):
    def describe(summary):
        return describe_pets("TEXT").replace("TEXT", summary).encode("cp1250")

    sync(client_for(ann), describe("Účet"), "&encoding=windows-1250")
    sync(client_for(ann), describe("Účetnictví"))

    assert load_contract().operations[0].summary == "Účetnictví"


def test_a_later_event_gets_the_earlier_topic_and_envelope(integration, ann, client_for):
    def describe(*names):
        return json.dumps([{"type": "record", "name": name, "fields": []} for name in names])

    sync(client_for(ann), describe("Booked"), "&topic=returns&envelope=none")
    sync(client_for(ann), describe("Booked", "Cancelled"))

    events = get_current_draft(SLUG).record.events[-2:]
    assert [(event.name, event.topic, event.envelope) for event in events] == [
        ("Booked", "returns", "none"),
        ("Cancelled", "returns", "none"),
    ]


def test_a_renamed_contract_still_follows_its_file(integration, ann, client_for):
    model = Model(1, prefers_file=True)
    sync(client_for(ann), model.write_file())
    save_contract(ann, name="animals")
    model.add_operation(model.file)

    sync(client_for(ann), model.write_file())

    assert (load_contract().name, len(load_contract().operations)) == ("animals", 5)


def describe_calls(**paths):
    """Each keyword is the name of a GET, and its value is its path."""
    calls = {path: {"get": {"operationId": name}} for name, path in paths.items()}
    return json.dumps({"openapi": "3.1.0", "info": {"title": "Pets"}, "paths": calls})


def build_timeout(operation):
    return {"operation": operation, "timeouts": {"read_ms": 700}}


@pytest.mark.long("importing")
@pytest.mark.parametrize("way", ["console", "sync"])
def test_a_write_with_its_own_timeout_is_guarded_when_it_loses_its_key(integration, ann, client_for, way):
    sync(client_for(ann), describe_writes(dict.fromkeys(PAYOUTS, KEY)))
    save_contract(ann, policy={"retry": {"max_retries": 3}, "operations": [build_timeout("post-cashouts")]})

    if way == "sync":
        sync(client_for(ann), describe_writes(PAYOUTS))
    else:
        import_in_console(sign_in(ann), describe_writes(PAYOUTS))

    [policy] = load_contract().policy.operations
    assert (policy.idempotent, policy.retry.max_retries, policy.timeouts.read_ms) == (False, 0, 700)


@pytest.mark.long("importing")
@pytest.mark.parametrize("way", ["console", "sync"])
@pytest.mark.parametrize("only", ["GET /cats,GET /dogs", "/cats,/dogs", "GET /cats"])
def test_a_chosen_operation_stays_chosen_when_it_moves(integration, ann, client_for, way, only):
    sync(client_for(ann), describe_calls(cats="/cats", dogs="/dogs", rats="/rats"), f"&only={only}")
    save_contract(ann, policy={"operations": [build_timeout("cats")]})
    moved = describe_calls(cats="/felines", dogs="/dogs", rats="/rats")

    if way == "sync":
        sync(client_for(ann), moved)
    else:
        browser = sign_in(ann)
        page = upload_file(browser, moved, "pets.json", IMPORT_INTO_DRAFT)
        ticks = [box["value"] for box in select(page, "[name=only][checked]")]
        resubmit(browser, page, create="1", only=ticks)

    contract = load_contract()
    assert [call.path for call in contract.operations] == ["/felines", "/dogs"][: only.count("/")]
    assert documents.dump(contract.policy.operations) == [build_timeout("cats")]


@pytest.mark.parametrize("content", [b"", b'{"error": "Unauthorized"}', b"<html>502 Bad Gateway</html>"])
def test_a_failed_download_is_no_deleted_description(integration, ann, client_for, content):
    def send(pets):
        archive = archives.pack(
            [("pets.json", pets), ("toys.json", describe_pets("A").replace("Pets", "Toys").encode())]
        )
        url = f"/api/v1/integrations/{SLUG}/descriptions?filename=api"
        return client_for(ann).post(url, archive, content_type="application/octet-stream")

    send(describe_calls(cats="/cats").encode())

    refusal = send(content)

    assert refusal.status_code == 422 and "pets.json" in refusal.text
    assert "pets" in [contract.name for contract in get_current_draft(SLUG).record.contracts]


def test_a_colleagues_setting_is_not_removed_with_its_operation(integration, ann, client_for):
    sync(client_for(ann), describe_calls(cats="/cats", dogs="/dogs"))
    colleague = sample_data.create_person("bea", "Bea Brook", group="lead-architects")
    save_contract(colleague, policy={"operations": [build_timeout("cats")]})

    refusal = client_for(ann).post(SYNC, describe_calls(dogs="/dogs"), content_type="application/octet-stream")

    assert refusal.status_code == 409 and "policy.operations[cats]" in refusal.text


def test_a_first_file_that_lacks_a_used_operation_is_not_harmless(approved, ann, client_for):
    contract = approved.in_force.record.contracts[0]
    url = f"/api/v1/integrations/{SLUG}/descriptions?filename=pets.json&contract={contract.name}"

    response = client_for(ann).post(url, describe_calls(cats="/cats"), content_type="application/octet-stream")

    assert all(call.path in str(response.json()["not_compared"]) for call in contract.operations)
    assert response.json()["breaking_changes"]


def test_a_status_that_a_row_already_lists_gets_no_second_row(integration, ann, client_for):
    sync(client_for(ann), describe_calls(cats="/cats"))
    save_contract(ann, errors=[{"status": "404/409", "action": "escalate"}])

    sync(client_for(ann), describe_pets("A"))

    assert documents.dump(load_contract().errors) == [{"status": "404/409", "action": "escalate"}]


def test_the_preview_only_asks_about_what_the_file_has_changed(integration, ann):
    def describe(summary):
        return describe_pets(summary).replace('"title"', '"description": "Their purpose.", "title"')

    browser = sign_in(ann)
    import_in_console(browser, describe("Old"))
    save_contract(ann, operations=[])

    page = upload_file(browser, describe("New"), "pets.json", IMPORT_INTO_DRAFT)

    [conflict] = select(page, ".clash")
    assert conflict.select(".value")[0].text == "deleted"
