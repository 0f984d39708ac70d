"""An entry is found once, whether or not it is in the sample."""

from django.db.models import F

from registry.models import SearchEntry
from registry.models.search import SAMPLE_STEP
from registry.search import finder, question


def test_the_results_do_not_depend_on_the_sample(approved, ann, as_owner):
    def results():
        return [
            finder.find(question.parse(each), by=ann).groups
            for each in ("payment", f"criticality:{approved.criticality}", "order -team")
        ]

    SearchEntry.objects.update(id=(F("id") + 10**6) * SAMPLE_STEP)
    all_in_sample = results()
    SearchEntry.objects.update(id=F("id") + 1)
    assert list(map(bool, all_in_sample)) == [True] * 3
    assert results() == all_in_sample
