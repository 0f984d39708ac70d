"""A record with a contract, an event, a topic and a saga."""

from tests import sample_data

ZEBRA = {"role": "provider", "system": "zebra", "team": "stripes"}
STEP = {"name": "Cook", "service": "payment-service", "action": "POST /meals", "compensation": "Throw it away"}


def build_document(**sections):
    event = {"name": "meal.DONE", "type": "com.example.meal.done.v1", "source": "/meals", "topic": "meals"}
    document = sample_data.build_document(
        events=[event | {"published_by": "payment-service", "consumed_by": ["order-service"]}],
        topics=[{"name": "meals", "producer": "payment-service", "retention": "P7D"}],
        saga={"orchestrator": "order-service", "steps": [dict(STEP)]},
    )
    return document | sections


def build_saga(**step):
    return {"orchestrator": "order-service", "steps": [STEP | step]}
