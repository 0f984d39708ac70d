"""Two releases are compared by the parts that they serve. The judge is the comparison of the whole records."""

from itertools import permutations

import pytest

from console.releases.release_comparison import build_sides, compare_releases
from registry.delivery.document import compile_settings
from registry.design.diff import compare
from registry.design.record import documents
from registry.models import Environment, Release, Revision
from tests.sdk.graphql import shop

pytestmark = pytest.mark.quick

GET = {"name": "get", "method": "GET", "path": "/policies/{id}"}
LATEST = {"name": "latest", "method": "GET", "path": "/policies/latest"}
CLAIMS = {"name": "claims", "method": "GET", "path": "/claims"}
CREATE = {"name": "create", "method": "POST", "path": "/policies"}


def build_policy(*names):
    return {"operations": [{"operation": name, "retry": {"attempt_timeout_ms": 6_000}} for name in names]}


def build_record(operations, *names, **fields):
    contract = {"name": "api", "protocol": "rest", "operations": operations, "policy": build_policy(*names)}
    return documents.parse({"contracts": [contract | fields]})


def release(record):
    return Release(environment=Environment(slug="production"), revision=Revision(document=documents.dump(record)))


def list_contract_changes(changes):
    return {(change.kind, change.path) for change in changes if ".policy" not in change.path}


ALL = [GET, LATEST, CLAIMS, CREATE]
VERSIONS = {
    "settings come, go and move": [build_record(ALL, *names) for names in ([], ["get"], ["claims"], ["create"])],
    "renamed as well": [build_record([GET]), build_record([GET | {"name": "read"}], "read")],
    "safe by nature": [build_record([CREATE], idempotent=True, idempotent_by_nature=safe) for safe in (True, False)],
    "only reads": [
        build_record(operations, *names, idempotent=True)
        for operations in ([GET], [CLAIMS, GET], [GET, CREATE])
        for names in ([], ["get"])
    ],
    "GraphQL": [shop.build_record(policy=build_policy(*names)) for names in ([], ["daily-report"], ["pay"])],
}


@pytest.mark.parametrize("kind", VERSIONS)
def test_releases_only_differ_where_their_records_do(kind):
    for old, new in permutations(VERSIONS[kind], 2):
        before, after, _ = build_sides(release(old), release(new))
        assert before is not None
        assert list_contract_changes(compare(before, after)) <= list_contract_changes(compare(old, new))
        assert compile_settings(before, "production") == compile_settings(old, "production")
        assert compile_settings(after, "production") == compile_settings(new, "production")


@pytest.mark.django_db
@pytest.mark.parametrize(("remaining", "is_removed"), [([GET, CREATE], False), ([CREATE], True)])
def test_a_rollback_only_removes_an_operation_that_the_older_version_lacks(remaining, is_removed):
    served, older = build_record([GET, CREATE], "get"), build_record(remaining)
    comparison = compare_releases(release(served), release(older)).comparison
    assert ("can no longer be called: GET /policies/{id}" in str(comparison.consequences)) is is_removed
    assert any(effect.verdict == "breaking" for effect in comparison.verdict.effects) is is_removed
