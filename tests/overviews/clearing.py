"""A nightly file between two systems, with a clock that tests set."""

from datetime import timedelta

from django.test import Client
from django.utils import timezone

from registry.accounts import tokens
from registry.models import Environment, Integration, Notice, System
from registry.monitoring.disruptions.announcing import announce
from registry.monitoring.promises.evidence import load_evidence
from registry.monitoring.promises.listing import check_promises
from tests.console.browsing import sign_in, text
from tests.overviews.transfers import build_contract, build_document, go_live

URL = "/api/v1/integrations/clearing/file-deliveries"


class Clearing:
    """Alpha uploads a file to beta through gamma each night. Day 1 is the day after tomorrow."""

    def __init__(self, company, monkeypatch):
        self.company, self.monkeypatch = company, monkeypatch
        self.midnight = timezone.now().replace(hour=0, minute=0, second=0, microsecond=0) + timedelta(days=1)
        self.go_to(0, 12)

    def set_clock(self, day, hour):
        self.monkeypatch.setattr(timezone, "now", lambda: self.midnight + timedelta(days=day, hours=hour))

    def go_to(self, day, hour):
        self.set_clock(day, hour)
        announce()

    def build_document(self, **definition):
        contract = build_contract("file", "alpha", "beta", written_by="consumer", through="gamma")
        contract["definition"] |= {"schedule": "daily at 02:00 UTC", "deadline": "04:00 UTC"} | definition
        return build_document(contract, kind="file_based")

    def release(self, **definition):
        go_live(self.company, "clearing", self.build_document(**definition))

    def report(self, system="alpha", environment="production", **body):
        system, environment = System.objects.get(slug=system), Environment.objects.get(slug=environment)
        _, secret = tokens.issue_service(name="job", system=system, environment=environment, by=self.company.ada)
        return Client().post(URL, body, "application/json", headers={"Authorization": f"Bearer {secret}"})

    @property
    def states(self):
        [evidence] = load_evidence(Integration.objects.all(), self.company.production).values()
        promises = check_promises(evidence.record, evidence, timezone.now())
        return [promise.state for promise in promises if promise.kind == "file"]

    def read(self, page=""):
        return text(sign_in(self.company.ann).get(f"/integrations/clearing/{page}"))


def list_notified():
    return sorted(
        Notice.objects.filter(kind="file.late", person__username__endswith="-lead").values_list(
            "person__username", flat=True
        )
    )
