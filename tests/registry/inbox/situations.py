"""Creates each kind of inbox task. Each function is named after its kind, and takes fixtures as arguments."""

from datetime import timedelta

from django.conf import settings
from django.utils import timezone
from model_bakery import baker

from registry.accounts import people
from registry.catalog import entries
from registry.dead_letters.redrives import jobs
from registry.models import ChangeSet, Environment, Integration, Reorganisation, Team
from registry.releases import overrides, releases
from registry.review import readers, reviews, threads
from tests import background, letters, reporting, sample_data
from tests.change_sets import steps
from tests.change_sets.page_cells import list_cells
from tests.change_sets.sample_changes import move_url
from tests.registry.dead_letters.redrives import redriving

PRIVATE = "Nordic-4711"
"""A text in the dead letters and in the redrive's search, which no e-mail may contain."""


def get_production():
    return Environment.objects.get(slug="production")


def outage(approved):
    reporting.report_minutes((0, 0, "closed"), (100, 100, "closed"), (200, 200, "open"))


def dead_letters(approved, ada):
    source = letters.create_source(approved, letters.create_broker(get_production(), url=settings.REDIS_URL), by=ada)
    for _ in range(2):
        letters.create_letter(source, body=PRIVATE.encode(), error_class=PRIVATE, message=PRIVATE)
    background.count_depths()
    return source


def set_destination(catalog, ada):
    letters.create_source(
        None, letters.create_broker(get_production()), by=ada, topic="", team=Team.objects.get(slug="payments")
    )


def sign(approved, ann):
    return steps.submit_alone(steps.edit(approved.slug, move_url, ann), ann)


def sign_change_set(approved, ann, ada):
    bea = sample_data.create_person("bea", "Bea Bell")
    team = entries.save_team(slug="billing", name="Billing", contact="billing@example.com", leads=[bea], by=ada)
    entries.save_system(slug="bank", name="Bank", team=team, by=ada)
    steps.start(ann, system="payment-service", successor="bank")
    steps.send_preview(ann, "check/", **{name: steps.NEW_URL for name, typed in list_cells(ann).items() if not typed})
    steps.send_preview(ann)
    return bea


def submit_change_set(approved, ann, paul):
    steps.start(ann, system="payment-service", successor="order-service")
    ChangeSet.objects.update(created_by=paul)


def approve_redrive(ann, ada, olga, sign):
    steps.add_approved("events", ann, sign, redriving.build_document("orders.events"))
    source = dead_letters(Integration.objects.get(slug="events"), ada)
    letters.set_second_person_limit(source, 1)
    job = jobs.create_draft(source, {"search": PRIVATE}, reason="The consumer is fixed.", idempotency_key="a", by=olga)
    steps.deliver_mails()
    jobs.start(job, by=olga)
    background.drive_redrives()
    return job


def decide_redrive(approved, ada, olga):
    letters.create_paused_redrive(dead_letters(approved, ada), by=olga)


def review_override(approved, olga):
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}
    overrides.begin(approved, get_production(), patch=patch, reason="Payments is overloaded.", by=olga)
    overrides.end(approved.overrides.get(), by=olga)


def retire(approved, ann):
    request = {"retirement_requested_by": ann, "retirement_reason": "The bank has replaced it."}
    Integration.objects.update(retirement_requested_at=timezone.now(), **request)


def confirm(approved):
    Integration.objects.update(review_due_on=timezone.now().date() + timedelta(days=1))


def promote(approved, ann, cora, paul, ivy, zoe):
    staging = Environment.objects.get(slug="staging")
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)
    review = sign(approved, ann)
    signers = {"author": ann, "consumer_lead": cora, "provider_lead": paul, "platform": ivy, "approver": zoe}
    for role in review.count_missing_signatures():
        reviews.sign(
            review, role=role, by=signers[role], password=signers[role].username, seen_hash=review.content_hash
        )


def stuck_review(approved, ann, paul, ada):
    sign(approved, ann)
    people.set_active(paul, is_active=False, by=ada)


def returned_party(approved, ann, ada, cora, paul, ivy, zoe):
    steps.sign_all(cora, paul, sign_change_set(approved, ann, ada), ivy, zoe)
    first = approved.releases.filter(environment=get_production()).earliest("number")
    releases.roll_back(first, by=zoe, reason="The bank is down.")


def reorganise(approved, ada):
    baker.make(
        Reorganisation,
        title="Move Payment Service to Checkout",
        state="waiting",
        requested_by=ada,
        kind="move",
        subject="payment-service",
        target="checkout",
    )


def revise(approved, ann, cora):
    reviews.request_changes(sign(approved, ann), by=cora, comment="Keep the old URL.")


def reply(approved, ann, cora):
    threads.open_thread(steps.edit(approved.slug, move_url, ann), path="", text="Why a new URL?", by=cora)


def read(approved, ann, cora):
    readers.ask(steps.edit(approved.slug, move_url, ann), ["cora"], by=ann)
