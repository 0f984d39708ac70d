"""Who the caller is, and what waits for them."""

import pytest

from tests.api.conftest import submit_copy
from tests.console.browsing import sign_in
from tests.queries import QueryLimit

pytestmark = pytest.mark.slow
ME = "/api/v1/me"


@pytest.mark.long("authoring")
def test_a_review_waits_for_each_signer_until_they_sign(review, sign, client_for, ann, cora, paul, ivy, zoe, mallory):
    signers = {"author": ann, "consumer_lead": cora, "provider_lead": paul, "platform": ivy, "approver": zoe}
    assert client_for(mallory).get(ME).json()["to_sign"] == []
    for position, (role, person) in enumerate(signers.items()):
        client = client_for(person)
        me = client.get(ME).json()
        [waiting] = me["to_sign"]
        assert (me["username"], waiting["your_role"]) == (person.username, role)
        assert [missing["role"] for missing in waiting["missing_roles"]] == list(signers)[position:]
        assert [task["page"] for task in me["tasks"]] == [waiting["page"]]
        [listed] = client.get("/api/v1/integrations/orders-to-payments/reviews").json()["items"]
        assert listed["missing_roles"] == waiting["missing_roles"]
        sign(review, role)
        assert client.get(ME).json()["to_sign"] == []


def test_the_author_sees_whose_lead_has_not_signed(review, ann):
    me = sign_in(ann).get(ME).json()
    assert me["token"] is None
    assert {"role": "provider_lead", "count": 1, "teams": ["payments"]} in me["submitted"][0]["missing_roles"]


@pytest.mark.long("authoring")
def test_queries_do_not_grow_with_the_reviews(catalog, ann, client_for):
    limit = QueryLimit(27)
    for count in range(1, 4):
        submit_copy(f"copy-{count}", by=ann)
        client = client_for(ann)
        with limit:
            assert len(client.get(ME).json()["to_sign"]) == count
