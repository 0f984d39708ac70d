"""The accessibility check finds each kind of fault, although it skips colours that it has already checked."""

import pytest

pytestmark = pytest.mark.browser
PAGE = '<!doctype html><html lang="en"><title>Page</title><body style="background: #fff"><main>{}</main>'
GREY = '<p style="color: #767676">Text</p>'
LARGE = '<p style="color: #949494; font-size: 32px">Text</p>'
DISABLED = '<button disabled style="color: #aaa; background: #fff; font-size: 15px">Text</button>'
FAULTS = {
    "another background": (GREY, f'<div style="background: #ddd">{GREY}</div>', "color-contrast"),
    "a translucent background": (GREY, f'<div style="background: #0002">{GREY}</div>', "color-contrast"),
    "a faded ancestor": (
        GREY,
        f'<div style="opacity: .5"><div style="background: #fff">{GREY}</div></div>',
        "color-contrast",
    ),
    "smaller text": (LARGE, LARGE.replace("32px", "16px"), "color-contrast"),
    "colours that were exempt": (DISABLED, '<p style="color: #aaa">Text</p>', "color-contrast"),
    "a button without a name": (GREY, '<button style="width: 30px; height: 30px"></button>', "button-name"),
}


@pytest.mark.long("browser")
@pytest.mark.parametrize(("good", "bad", "rule"), FAULTS.values(), ids=FAULTS)
def test_a_fault_is_found_after_a_similar_page_passed(context, violations, good, bad, rule):
    page = context.new_page()
    page.set_content(PAGE.format(good))
    assert violations(page) == []
    page.set_content(PAGE.format(bad))
    assert [violation.partition(":")[0] for violation in violations(page)] == [rule]
    assert len(violations(page, rules=[])) == (rule == "color-contrast")
