"""The lines for a consumer in a real browser."""

import pytest

pytestmark = pytest.mark.browser


@pytest.mark.long("accessibility")
def test_the_lines_are_accessible_and_fit(visit, list_layout_problems):
    def open_python(page):
        page.get_by_text("Python", exact=True).click()
        page.evaluate("scrollTo(0, 0)")

    path = "/integrations/orders-to-loyalty/live/connect/?group=loyalty-service.points"
    assert list_layout_problems(visit("ivy"), path, "consumer-lines", prepare=open_python) == {}
