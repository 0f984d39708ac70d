"""Changes of a description are applied to a record that people have edited."""

from registry.importers.updates import apply_update

GET = {"name": "get", "method": "GET", "path": "/a/{id}", "summary": "Old"}
PUT = {"name": "put", "method": "PUT", "path": "/a"}
OWN = {"name": "own", "method": "GET", "path": "/own"}


def record(*operations, **more):
    return {"contracts": [{"name": "api", "operations": list(operations), **more}], "events": None, "topics": None}


def test_changes_arrive_and_edits_stay():
    mine = record(GET | {"name": "read"}, PUT, OWN, idempotent=True)
    result = apply_update(mine, record(GET, PUT), record(GET | {"summary": "New", "path": "/a/{key}"}))
    assert result.document == record(GET | {"name": "read", "summary": "New", "path": "/a/{key}"}, OWN, idempotent=True)
    assert result.conflicts == []


def test_an_operation_that_someone_removed_stays_removed():
    result = apply_update(record(PUT), record(GET, PUT), record(GET | {"summary": "New"}, PUT))
    assert (result.document, len(result.conflicts)) == (record(PUT), 1)


def test_in_a_conflict_the_description_decides_operations_and_the_record_settings():
    mine, theirs = {"retry": {"max_retries": 1}}, {"retry": {"max_retries": 9}}
    result = apply_update(record(GET | {"summary": "Mine"}, OWN, policy=mine), {}, record(GET, policy=theirs))
    assert result.document == record(GET, OWN, policy=mine)
    assert [each.partition(":")[0] for each in result.conflicts] == [
        "contracts[api].operations[get].summary",
        "contracts[api].policy.retry.max_retries",
    ]
