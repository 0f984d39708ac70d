"""Messages are grouped as an engineer would, and causes can be merged and found anew."""

import json
import random
import string
import traceback
from collections import defaultdict

import pytest
from django.urls import reverse

from registry.dead_letters import actions, causes, sources
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import refreshing
from registry.dead_letters.failure_headers import Failure, compute_group_key, find_root_error
from registry.dead_letters.redrives.selector import Selector
from registry.models import DeadLetterGroup, Environment, RedriveJob
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import letters
from tests.console.browsing import sign_in, text
from tests.states import shared_fixture

pytestmark = pytest.mark.quick

LISTENER = """org.springframework.kafka.listener.ListenerExecutionFailedException: Listener failed
\tat org.springframework.kafka.listener.KafkaMessageListenerContainer.run(KafkaMessageListenerContainer.java:1)
"""
REST_CLIENT = """
\tat org.springframework.web.client.RestTemplate.execute(RestTemplate.java:801)
\tat shop.Gateway$$SpringCGLIB$$0.call(<generated>)
\tat shop.Gateway.lambda$call${line}(Gateway.java:{line})
\tat java.base/java.lang.Thread.run(Thread.java:840)
\t... 9 more"""
SPRING = "org.springframework.web.client"
NULL_REFERENCE = ("System.NullReferenceException", "Object reference not set to an instance of an object.")
TEN_CAUSES = [
    ("shop.BookingNotFoundException", "Booking {ref} not found", ""),
    ("shop.Duplicate", 'violates unique constraint "uk_ref"\n  Detail: Key (ref)=({ref}) already exists.', ""),
    ("feign.RetryableException", "Read timed out executing POST https://stock-{line}.example.test/orders/{ref}", ""),
    ("feign.RetryableException", "Read timed out executing POST https://psp.example.test/orders/{ref}", ""),
    (*NULL_REFERENCE, "   at Billing.InvoiceHandler.Handle(OrderPlaced m) in /src/Invoice.cs:line {line}"),
    (*NULL_REFERENCE, "   at Billing.RefundHandler.<Handle>d__{line}.MoveNext()"),
    ("", "Listener failed", LISTENER + "Caused by: java.lang.IllegalStateException: Ledger period is closed"),
    ("", "Listener failed", LISTENER + "Caused by: java.lang.IllegalStateException: Currency table not loaded"),
    ("", "Listener failed", LISTENER + f"Caused by: {SPRING}.Failed: 503 Service Unavailable: {{name}}" + REST_CLIENT),
    ("", "Listener failed", LISTENER + f"Caused by: {SPRING}.Failed: 409 Conflict: {{name}}" + REST_CLIENT),
]


@shared_fixture
def source(approved, ops):
    return letters.create_source(approved, letters.create_broker(Environment.objects.get(slug="production")), by=ops)


def build_failure(cause: int, generator: random.Random) -> Failure:
    values = {
        "ref": "".join(generator.choices(string.ascii_uppercase + string.digits, k=6)),
        "name": "".join(generator.choices(string.ascii_lowercase, k=8)),
        "line": generator.randrange(99),
    }
    error_class, message, stack = (part.format(**values) for part in TEN_CAUSES[cause])
    return Failure(error_class=error_class, message=message, stack=stack)


def collect(source, *cause_numbers, names=("fqcn", "message", "stacktrace"), prefix="kafka_dlt-exception-"):
    generator, messages = random.Random(source.letters.count()), []
    for cause in cause_numbers:
        failure = build_failure(cause, generator)
        values = (failure.error_class, failure.message, failure.stack)
        headers = tuple((prefix + name, value.encode()) for name, value in zip(names, values, strict=True))
        messages.append(BrokerMessage(str(generator.random()), b"{}", headers))
    return letters.collect(source, *messages)


def count_by_group(source) -> list[tuple[int, int, int]]:
    groups = source.groups.filter(letters__gt=0).order_by("-letters")
    return [(g.letters, g.dead_letters.count(), sum(g.hours.values_list("letters", flat=True))) for g in groups]


@pytest.mark.long("dead_letters")
def test_five_thousand_failures_of_ten_causes_are_ten_unmixed_groups():
    generator, causes_by_key = random.Random(1), defaultdict(set)
    for number in range(5_000):
        causes_by_key[compute_group_key(build_failure(number % 10, generator))].add(number % 10)
    assert sorted(map(sorted, causes_by_key.values())) == [[cause] for cause in range(10)]


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("UNAVAILABLE: io exception", "DEADLINE_EXCEEDED: io exception"),
        ("Order is PLACED", "Order is CLOSED"),
        ("Connect to stock:8080 failed", "Connect to psp:8080 failed"),
        ("HTTPConnectionPool(host='stock', port=80)", "HTTPConnectionPool(host='psp', port=80)"),
    ],
)
def test_statuses_and_hosts_keep_causes_apart(first, second):
    assert compute_group_key(Failure(message=first)) != compute_group_key(Failure(message=second))


def test_the_root_of_a_python_traceback_is_the_first_exception():
    def parse_order():
        return json.loads("{")

    try:
        try:
            parse_order()
        except ValueError as error:
            raise RuntimeError("The task failed") from error
    except RuntimeError:
        root = find_root_error(traceback.format_exc())
    assert (root.error_class, root.frames[0]) == ("json.decoder.JSONDecodeError", "test_causes.py parse_order")


@pytest.mark.parametrize(
    ("stack", "error_class", "frame"),
    [
        (
            "System.AggregateException: Failed ---> System.TimeoutException: Late\r\n   at System.Net.Http.Send()\r\n"
            "   at Shop.Client.Charge(Order o)\r\n   --- End of inner exception stack trace ---\r\n   at Shop.Run.Go()",
            "System.TimeoutException",
            "Shop.Client.Charge",
        ),
        (
            "TypeError: x is undefined\n    at parse (/app/node_modules/zod/index.js:1:2)\n"
            "    at async Orders.handle (/app/releases/41/orders.js:10:5)\n    at node:internal/timers:5:7",
            "TypeError",
            "orders.js Orders.handle",
        ),
    ],
)
def test_the_root_and_first_own_frame_are_found_in_dotnet_and_node(stack, error_class, frame):
    root = find_root_error(stack)
    assert (root.error_class, root.frames[0]) == (error_class, frame)


@pytest.mark.long("dead_letters")
@pytest.mark.usefixtures("ann_in_team")
def test_causes_are_sorted_by_open_messages_and_show_an_example_to_readers(source, ann, mallory, oncall):
    bookings = collect(source, 0, 0, 0)
    collect(source, 6, 6)
    url = reverse("source", args=[source.pk])
    page = text(sign_in(ann).get(url))
    assert page.index("BookingNotFoundException") < page.index(
        "IllegalStateException For example: Ledger period is closed"
    )
    assert "shop.BookingNotFoundException" not in page
    assert "Ledger period" not in text(sign_in(mallory).get(url))
    actions.archive(source, [letter.pk for letter in bookings[:2]], reason="r", by=oncall)
    causes.recount_open()
    page = text(sign_in(ann).get(url))
    assert page.index("IllegalStateException") < page.index("BookingNotFoundException")


@pytest.mark.slow
def test_merged_causes_take_future_messages_until_they_are_separated(source, oncall, mallory):
    first, second = (letter.group for letter in collect(source, 0, 1))
    with pytest.raises(NotAllowed):
        causes.merge(first, second, by=mallory)
    client = sign_in(oncall)
    assert "Merge into" in text(client.get(reverse("cause", args=[source.pk, first.pk])))
    client.post(reverse("causes-merge", args=[source.pk]), {"group": first.pk, "into": second.pk})
    collect(source, 0)
    assert count_by_group(source) == [(3, 3, 3)]
    assert client.get(reverse("cause", args=[source.pk, first.pk]))["Location"].endswith(f"/{second.pk}/")
    with pytest.raises(Conflict, match="not two separate causes"):
        causes.merge(second, first, by=oncall)
    client.post(reverse("causes-separate", args=[source.pk]), {"group": second.pk})
    refreshing.refresh_all()
    assert count_by_group(source) == [(2, 2, 2), (1, 1, 1)]


def test_naming_own_error_headers_regroups_stored_messages(source, cora):
    collect(source, 0, 0, 4, names=("error_type", "error", "traceback"), prefix="shop_")
    assert count_by_group(source) == [(3, 3, 3)]
    names = ("masked", "searchable", "retention_days", "max_redrives", "unknown_policy", "returns_within_seconds")
    headers = {
        "error_class_header": "shop_error_type",
        "error_message_header": "shop_error",
        "stack_header": "shop_traceback",
    }
    source = sources.change(source, **{**{name: getattr(source, name) for name in names}, **headers}, by=cora)
    with pytest.raises(Invalid, match="being regrouped"):
        Selector(group=1).select(source)
    refreshing.refresh_all()
    source.refresh_from_db()
    assert (count_by_group(source), source.is_regrouping) == ([(2, 2, 2), (1, 1, 1)], False)
    assert DeadLetterGroup.objects.get(letters=1).location == "Billing.InvoiceHandler.Handle"


def test_causes_stay_as_they_are_while_a_redrive_selects_by_one(source, oncall):
    [letter] = collect(source, 0)
    letters.create_redrive_attempt(letter, by=oncall)
    RedriveJob.objects.update(selector={"group": letter.group_id})
    with pytest.raises(Conflict, match="has not selected its messages yet"):
        causes.regroup(source, by=oncall)


def test_celery_tasks_are_separate_causes_with_their_own_ids(source):
    tasks = [BrokerMessage(name, b"[[], {}, null]", (("task", name), ("id", f"id-{name}"))) for name in ("a", "b")]
    stored = letters.collect(source, *tasks)
    assert [(letter.wire_id, letter.group.location) for letter in stored] == [("id-a", "a"), ("id-b", "b")]


@pytest.mark.parametrize(
    ("headers", "title"),
    [
        ({"error": b"No price for article 77"}, "No price for article …"),
        ({"reason": "retry", "X-Error": "No price", "x-death": [{"reason": "rejected", "queue": "q"}]}, "No price"),
        ({"errorType": "shop.NoPrice", "error_message": "77"}, "NoPrice"),
        ({"error": "'price'"}, "'price'"),
        ({"error": "{'sku': ['Missing data for required field.']}"}, "{'sku': […]}"),
        ({"error": "'Ann Lee'"}, "Cause not known"),
        ({"error": "{'kim@example.com': (550, b'unknown')}"}, "Cause not known"),
        ({"error": True, "error-count": "3"}, "Cause not known"),
    ],
)
def test_plain_headers_give_a_cause_in_words(source, cora, headers, title):
    letters.collect(source, BrokerMessage("1", b"{}", tuple(headers.items())))
    assert source.groups.get().title == title
    page = sign_in(cora).get(reverse("source", args=[source.pk]))
    assert title in text(page) and b"&lt;" not in page.content


@pytest.mark.parametrize(("masked", "message"), [("name", "No customer •••••"), ("error", "•••••")])
def test_a_plain_header_is_masked(source, masked, message):
    source.masked = [masked]
    source.save()
    letters.collect(source, BrokerMessage("1", b'{"name": "Kim Sample"}', (("error", "No customer Sample"),)))
    assert source.letters.get().message == source.groups.get().example == message


def test_an_old_group_of_unread_errors_is_not_named_after_one_of_them(source):
    letters.collect(source, BrokerMessage("1", b"{}", (("error", "No price"),)))
    source.groups.update(key=compute_group_key(Failure()), message="", example="")
    source.letters.update(is_stale=True, message="")
    refreshing.refresh_all()
    assert (source.letters.get().message, source.groups.get().title) == ("No price", "Cause not known")
