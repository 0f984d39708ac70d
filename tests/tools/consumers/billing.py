"""The work of the consumers that are written in Python."""

import sys
import time
from pathlib import Path

URL, NAME, FOLDER = sys.argv[1:4]
ORDERS = [{"number": f"A-{number}"} for number in (1, 2, 3)]


def bill(order):
    while (mode := Path(FOLDER, "mode").read_text()) == "hung":
        time.sleep(0.1)
    if mode != "repaired":
        raise LookupError(f"No price for order {order['number']}")
    sys.stdout.write(f"billed {order['number']}\n")


def ship(order):
    sys.stdout.write(f"shipped {order['number']}\n")
