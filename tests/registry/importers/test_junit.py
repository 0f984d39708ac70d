"""Outcomes of single tests in JUnit XML."""

import pytest

from registry.importers import junit

FROM_NODE = """<testsuites>
<testcase name="refund" classname="test"><skipped type="todo" message="true"/><failure message="x"/></testcase>
<testcase name="pay" classname="test"><failure message="y"/></testcase>
</testsuites>"""


@pytest.mark.long("authoring")
def test_a_test_that_is_still_to_do_has_no_result():
    assert {case.name: case.outcome for case in junit.parse(FROM_NODE)} == {"refund": "skipped", "pay": "failed"}
