"""Definitions and versions for the pages of a design."""

from collections.abc import Callable

from django.test import Client
from django.urls import reverse

from registry.authoring import revisions
from registry.models import Integration, Person, Revision
from registry.review import reviews, submitting
from tests import sample_data
from tests.states import shared_fixture

PROTO = """syntax = "proto3";
package stock.v1;
import "google/protobuf/timestamp.proto";
// Keeps the shelves.
service Stock {
  rpc Reserve (ReserveRequest) returns (Reservation); // Ten minutes.
  rpc Watch (stream ReserveRequest) returns (stream Reservation);
}
message ReserveRequest { map<string, Line> lines = 1; message Line { uint32 count = 1; } }
message Reservation {
  State state = 1;
  oneof until { google.protobuf.Timestamp at = 2; bool never = 3 [deprecated = true]; }
}
enum State { OPEN = 0; TAKEN = 1; }
"""
SCHEMA = '{"type": "object", "required": ["id"], "properties": {"id": {"type": "integer", "minimum": 3}}}'


def get_document_page(client: Client, by: Person, query: str = "") -> str:
    client.force_login(by)
    return client.get(reverse("design", args=["orders-to-payments"]) + query).content.decode()


Signs = Callable[..., None]


@shared_fixture
def second(just_now: None, approved: Integration, ann: Person, sign: Signs) -> Integration:
    """An integration with 1.1 in force, whose first review round was withdrawn after ann had signed."""
    draft = revisions.start_draft(approved, by=ann)
    document = sample_data.build_document(sla={"rto": "PT1H"})
    draft = revisions.save(draft, document, by=ann, if_match=draft.etag)
    first = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="An RTO")
    sign(first, "author")
    reviews.withdraw(first, by=ann, reason="Too short")
    draft = Revision.objects.get(pk=draft.pk)
    document["sla"]["rto"] = "PT4H"
    draft = revisions.save(draft, document, by=ann, if_match=draft.etag)
    sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note="A longer RTO"))
    return Integration.objects.select_related("current", "in_force").get(pk=approved.pk)
