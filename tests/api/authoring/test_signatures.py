"""Withdrawing a signature through the API."""

import pytest

from registry.models import Event

pytestmark = pytest.mark.quick


def test_the_api_withdraws_only_ones_own_signature_once(review, sign, cora, ada, client_for):
    url = "/api/v1/integrations/orders-to-payments/revisions/0.1/signature/withdraw"
    sign(review, "consumer_lead")
    responses = [client_for(person).post(url, {}, "application/json") for person in (ada, cora, cora)]
    assert [response.status_code for response in responses] == [409, 200, 409]
    assert responses[1].json()["sign_offs"][0]["is_withdrawn"]
    assert Event.objects.get(kind="review.signature_withdrawn").actor == cora
