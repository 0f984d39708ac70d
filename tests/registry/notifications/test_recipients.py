"""Who may still get a notice by e-mail."""

from registry.models import Notice, Person
from registry.notifications.recipients import may_be_mailed
from tests import sample_data


def test_an_auditor_is_mailed_news_but_no_tasks(ann):
    ann.groups.add(sample_data.get_group("auditors"))
    auditor = Person.objects.get(pk=ann.pk)
    assert may_be_mailed(Notice(person=auditor, kind="file.late"), auditor.email)
    assert not may_be_mailed(Notice(person=auditor, kind="task.any"), auditor.email)
