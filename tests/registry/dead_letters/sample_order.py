"""An order to encode."""

from datetime import UTC, datetime
from decimal import Decimal

ORDER = {
    "number": "A-1042",
    "total": Decimal("123456789012345678.90"),
    "placed_at": datetime(2026, 1, 1, tzinfo=UTC),
    "state": "NEW",
    "customer": {"email": "pat@example.com"},
    "receipt": b"\xff\x00",
}
ORDER_FIELDS = ORDER | {"total": "123456789012345678.90", "placed_at": 1_767_225_600_000, "receipt": "/wA="}
