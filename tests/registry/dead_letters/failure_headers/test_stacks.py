"""Stacks as runtimes write them. Those in stacks/ were printed by Java 17, Node.js 20 and Go; .NET's are written."""

import random
import string
import traceback
from pathlib import Path

import pytest

from registry.dead_letters.failure_headers import Failure, compute_group_key, find_root_error, normalize

STACKS = Path(__file__).parent / "stacks"
OUT_OF_RANGE = "runtime error: index out of range [3] with length 0"


def summarize(stack: str) -> tuple[str, str, str]:
    root = find_root_error(stack)
    return root.error_class, root.message, root.frames[0]


@pytest.mark.parametrize(
    ("name", "root"),
    [
        ("java", ("java.io.IOException", "No rate for A-1042", "Shop$Ledger.findRate")),
        ("node-cause", ("RangeError", "No rate for A-1042", "cause.js findRate")),
        ("node-aggregate", ("RangeError", "No rate for A-1042", "cause.js findRate")),
        ("go-panic", ("", OUT_OF_RANGE, "main.(*Billing).FindRate")),
        ("go-recovered", ("", OUT_OF_RANGE, "main.(*Billing).FindRate")),
    ],
)
@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
def test_the_root_of_a_recorded_stack_is_found(name, root, line_end):
    assert summarize((STACKS / f"{name}.txt").read_text().replace("\n", line_end)) == root


def test_the_code_of_a_node_error_is_not_its_class():
    error_class, message, frame = summarize((STACKS / "node-code.txt").read_text())
    assert (error_class, message[:10], frame) == ("TypeError", 'The "size"', "cause.js send")


def find_rate():
    raise KeyError("CHF")


def bill():
    try:
        find_rate()
    except KeyError as error:
        raise RuntimeError("Billing failed") from error


def ship():
    raise ValueError("No carrier")


def catch(function) -> Exception:
    with pytest.raises((KeyError, ValueError, RuntimeError, OSError, ExceptionGroup)) as caught:
        function()
    return caught.value


def group(*functions):
    def raise_group():
        raise ExceptionGroup("Tasks failed", [catch(function) for function in functions])

    return raise_group


def wrap(function):
    def raise_wrapper():
        raise OSError("The batch failed") from catch(function)

    return raise_wrapper


@pytest.mark.parametrize(
    "function",
    [bill, group(find_rate), group(bill, ship), group(group(bill, ship), ship), wrap(group(find_rate, ship))],
)
def test_the_root_of_python_groups_and_chains_is_found(function):
    stack = "".join(traceback.format_exception(catch(function))).strip()
    assert summarize(stack) == ("KeyError", "'CHF'", "test_stacks.py find_rate")


@pytest.mark.parametrize("at", ["at", "bei", "à", "en", "в", "場所", "在", "위치:", "a következő helyen:"])
def test_dotnet_stacks_are_read_in_any_language(at):
    stack = (
        "System.AggregateException: Mindestens ein Fehler ist aufgetreten. (Abgelehnt) (Kein Kurs)\r\n"
        " ---> System.Net.Sockets.SocketException (111): Abgelehnt\r\n"
        f"   {at} System.Net.Sockets.Socket.Connect(EndPoint remoteEP)\r\n"
        f"   {at} Shop.Bank.Charge(Order order) in C:\\src\\Bank.cs:Zeile 42.\r\n"
        "   --- Ende der internen Ausnahmestapelüberwachung ---\r\n"
        f"   {at} Shop.Handler.Handle()\r\n"
        " ---> (Interne Ausnahme #1) System.FormatException: Kein Kurs\r\n"
        f"   {at} Shop.Rates.Parse(String text)<---\r\n"
    )
    assert summarize(stack) == ("System.Net.Sockets.SocketException", "Abgelehnt", "Shop.Bank.Charge")


def test_errors_behind_one_class_of_checks_are_two_causes():
    stack = "a.Invalid: no\n\tat a.Check.fail(Check.java:9)\n\tat a.Check.that(Check.java:14)\n\tat a.{}(A.java:4)"
    keys = {compute_group_key(Failure(stack=stack.format(caller))) for caller in ("Berths.assign", "Cargo.weigh")}
    assert len(keys) == 2


def test_consumers_and_queues_keep_causes_apart_but_routing_keys_do_not():
    failures = [Failure(consumer="billing"), Failure(consumer="shipping"), Failure(origin="a"), Failure(origin="b")]
    assert len(set(map(compute_group_key, failures))) == 4
    assert compute_group_key(Failure(origin="shop:order.ann")) == compute_group_key(Failure(origin="shop:order.bob"))


@pytest.mark.parametrize("alphabet", [string.ascii_letters + string.digits, string.ascii_lowercase + string.digits])
def test_nearly_all_random_ids_are_one_cause(alphabet):
    generator = random.Random(1)
    errors = [f"booking {''.join(generator.choices(alphabet, k=12))} expired" for _ in range(1_000)]
    keys = [compute_group_key(Failure(message=error)) for error in errors]
    assert keys.count(compute_group_key(Failure(message="booking 1 expired"))) > 950


@pytest.mark.parametrize("name", ["getUserById", "XmlHttpRequest", "PostgreSQL", "IOException", "deserialization"])
def test_names_are_not_taken_for_ids(name):
    assert normalize(f"{name} failed") == f"{name} failed"
