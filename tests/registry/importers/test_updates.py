"""Changes of a description are applied to a record that people have edited."""

import pytest

from registry.importers.updates import PREFER_FILE, apply_description

GET = {"name": "get", "method": "GET", "path": "/a/{id}", "summary": "Old"}
PUT = {"name": "put", "method": "PUT", "path": "/a"}
MANUAL = {"name": "own", "method": "GET", "path": "/own"}


def apply_update(record, old, new):
    return apply_description(record, old, new, PREFER_FILE, ("production", "staging", "test", "local", "live", "eu"))


def build_record(*operations, **fields):
    return {"contracts": [{"name": "api", **({"operations": list(operations)} if operations else {}), **fields}]}


def test_changes_arrive_and_edits_stay():
    edited = build_record(GET | {"name": "read"}, PUT, MANUAL, idempotent=True)
    result = apply_update(edited, build_record(GET, PUT), build_record(GET | {"summary": "New", "path": "/a/{key}"}))
    assert result.document == build_record(
        GET | {"name": "read", "summary": "New", "path": "/a/{key}"}, MANUAL, idempotent=True
    )
    assert result.conflicts == []


def test_an_operation_that_someone_removed_stays_removed():
    result = apply_update(build_record(PUT), build_record(GET, PUT), build_record(GET | {"summary": "New"}, PUT))
    assert (result.document, len(result.conflicts)) == (build_record(PUT), 1)


def test_conflicts_favor_imported_operations_and_recorded_settings():
    edited_policy, imported_policy = {"retry": {"max_retries": 1}}, {"retry": {"max_retries": 9}}
    result = apply_update(
        build_record(GET | {"summary": "Mine"}, MANUAL, policy=edited_policy),
        {},
        build_record(GET, policy=imported_policy),
    )
    assert result.document == build_record(GET, MANUAL, policy=edited_policy)
    assert [conflict.partition(":")[0] for conflict in result.describe_conflicts()] == [
        "contracts[api].operations[get].summary",
        "contracts[api].policy.retry.max_retries",
    ]


@pytest.mark.parametrize(
    ("record", "old", "new", "expected"),
    [
        ("live=a", "production=a", "production=b", "live=b"),
        ("production=a local=b", "production=a test=b", "production=a", "production=a"),
        ("production=a", "production=a mock=b", "production=c mock=b", "production=c"),
        ("production=b test=a", "production=a test=b", "production=a/v2 test=b", "production=b test=a/v2"),
        ("local=a production=b", "production=a production-2=b", "=a production=b/v2", "local=a production=b/v2"),
        ("production=b", "production=a production-2=b", "mock=a production=b/v2", "production=b/v2"),
        ("production=a", "production=a", "=b", "production=a =b"),
        ("production=a", "production=a", "=a", "production=a"),
        ("staging=a", "=a", "=a/v2", "staging=a/v2"),
        ("production=a", "=a =b", "=a =b/v2", "production=a"),
        ("production=a eu=b", "production=a production-2=b", "mock=a production=b/v2", "production=a eu=b/v2"),
    ],
)
def test_a_server_is_followed_to_its_environment_in_the_record(record, old, new, expected):
    def build(servers):
        pairs = (server.split("=") for server in servers.split())
        rows = [({"environment": name} if name else {}) | {"url": f"https://{host}"} for name, host in pairs]
        return build_record(base_urls=rows)

    update = apply_update(build(record), build(old), build(new))
    assert (update.document, update.conflicts) == (build(expected), [])
