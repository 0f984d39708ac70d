"""The tags for shared markup."""

import pytest
from django.template import engines

from registry.design.record.findings import Problem

pytestmark = pytest.mark.quick

TEXT = '"><script>'


def render(source: str, **context: object) -> str:
    return engines["django"].from_string(source).render(context).replace("\n", "")


@pytest.mark.parametrize(
    ("source", "count"),
    [
        ('{% notice "bad" id=text %}{{ text }}{% endnotice %}', 2),
        ("{% fact text %}{{ text }}{% endfact %}", 2),
        ("{% section text text count=text classes=text %}{{ text }}{% endsection %}", 6),
        ("{% table text label=text %}{% columns text text|numeric %}{% endtable %}", 4),
        ("{% field text text problem=problem classes=text %}{% input text value=text %}{% endfield %}", 8),
    ],
)
def test_text_is_escaped_exactly_once(source: str, count: int) -> None:
    html = render(source, text=TEXT, problem=Problem("name", TEXT, TEXT))
    assert "<script>" not in html
    assert html.count("&quot;&gt;&lt;script&gt;") == count


def test_section_shows_a_count_of_zero() -> None:
    assert 'Open <span class="count">0</span></h2>' in render('{% section "open" "Open" count=0 %}{% endsection %}')


def test_field_shows_its_problem_after_the_control() -> None:
    html = render(
        '{% field "why" "Why" problem=problem %}{% input "why" value=0 required=True data_key="/" %}{% endfield %}',
        problem=Problem("why", "is too short", "Write more."),
    )
    assert html == (
        '<div class="field has-error"><label for="why">Why</label>'
        '<input class="control" id="why" name="why" value="0" required data-key="/">'
        '<p class="error">Is too short. Write more.</p></div>'
    )
