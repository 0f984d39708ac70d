"""Test scenarios of a record."""

FAILS, PAID = "Provider returns 500", "An order is paid"
SCENARIOS = [
    {"title": PAID, "kind": "happy", "expected": "The money is taken once."},
    {"title": FAILS, "kind": "error", "expected": "The breaker opens."},
]
