"""Parses numbers with units as people write them. Text that is not completely understood is refused. No I/O."""

from .fields import Quantity, get_quantity
from .numbers import UnclearQuantity
from .times import format_iso, parse_duration
