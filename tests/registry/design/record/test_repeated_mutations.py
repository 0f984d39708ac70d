import pytest

from registry.design.record.contracts import Contract
from registry.design.record.repeats import repeats_mutations_by_accident

RETRY = {"max_retries": 2, "retry_on_statuses": [503]}
SAFE_QUERY = {"operation": "payment", "path": "/graphql", "idempotent": True}
WHOLE_URL = {"base_urls": [{"environment": "production", "url": "https://pay.example.com/graphql"}]}
BY_NATURE = {"idempotent": True, "idempotent_by_nature": True, "operations": [{"name": "all", "path": "/"}]}


@pytest.mark.parametrize(
    ("fields", "policy", "expected"),
    [
        ({}, {}, True),
        (WHOLE_URL, {"operations": [SAFE_QUERY | {"path": "/"}]}, True),
        (WHOLE_URL, {"operations": [SAFE_QUERY | {"path": "/payment"}]}, False),
        ({}, {"retry": {}, "environments": [{"environment": "staging", "retry": RETRY}]}, True),
        ({}, {"retry": RETRY | {"retry_on_statuses": [429]}}, False),
        ({}, {"operations": [SAFE_QUERY | {"idempotent": None}]}, False),
        ({"retries_only_queries": True}, {}, False),
        ({"protocol": "rest"}, {}, False),
        ({"idempotent": True, "idempotency_header": "Idempotency-Key"}, {}, False),
        (BY_NATURE, {"operations": []}, True),
        (BY_NATURE | {"definition": {"graphql": "type Query { payment: ID }"}}, {"operations": []}, False),
    ],
)
def test_a_safe_path_repeats_mutations_by_accident(fields, policy, expected):
    policy = {"retry": RETRY, "operations": [SAFE_QUERY]} | policy
    contract = Contract.model_validate({"protocol": "graphql", "idempotent": False, "policy": policy} | fields)
    assert repeats_mutations_by_accident(contract) is expected
