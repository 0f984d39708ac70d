"""*If it is down* follows a topic through all records that name it."""

import pytest

from tests.console.browsing import sign_in
from tests.overviews import judge
from tests.overviews.company import Company, Design, build_document

pytestmark = pytest.mark.slow


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("broker", "systems"), [("kafka", {"alpha", "delta"}), ("other", {"alpha"})])
def test_readers_in_other_records_are_hit(ada, ann, zoe, broker, systems):
    company = Company(ada, ann, zoe)
    company.approve("first", Design("alpha", "beta", "internal"))
    design = Design("delta", "gamma", "internal")
    document = build_document(design)
    document["topics"][0] |= {"name": "beta.events", "broker": broker}
    document["events"][0]["topic"] = "beta.events"
    company.approve("second", design, document)
    company.promote("first")
    browser = sign_in(ann)
    assert {row["system"] for row in judge.read_csv(browser, "/systems/beta/down/export.csv")} == {"alpha"}

    company.promote("second")

    assert {row["system"] for row in judge.read_csv(browser, "/systems/beta/down/export.csv")} == systems
