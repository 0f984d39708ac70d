"""An entry is found once, whether or not it is in the sample."""

from django.db.models import F

from registry.models import SearchEntry
from registry.models.authoring.search import SAMPLE_STEP
from registry.search import finder, question


def test_the_results_do_not_depend_on_the_sample(approved, ann, as_owner):
    def run_searches():
        return [
            finder.find(question.parse(text), by=ann).groups
            for text in ("payment", f"criticality:{approved.criticality}", "order -team")
        ]

    SearchEntry.objects.update(id=(F("id") + 10**6) * SAMPLE_STEP)
    all_in_sample = run_searches()
    SearchEntry.objects.update(id=F("id") + 1)
    assert list(map(bool, all_in_sample)) == [True] * 3
    assert run_searches() == all_in_sample
