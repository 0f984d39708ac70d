"""The work of the consumers that are written in Python."""

import os
import sys
import threading
import time
from pathlib import Path

URL, NAME, FOLDER = sys.argv[1:4]
ORDER_COUNT = int(os.environ.get("ORDER_COUNT", "3"))
LIVE_PER_SECOND = int(os.environ.get("LIVE_PER_SECOND", "3"))
WORK_S = float(os.environ.get("WORK_S", "0.05"))
MAX_LIVE_S = 600


def start_publishing(publish):
    def publish_all():
        for number in range(ORDER_COUNT):
            publish({"number": f"A-{number + 1}"})
        for number in range(MAX_LIVE_S * LIVE_PER_SECOND):
            time.sleep(1 / LIVE_PER_SECOND)
            publish({"number": f"L-{number}"})

    if "SECOND" not in os.environ:
        threading.Thread(target=publish_all, daemon=True).start()


def bill(order):
    sys.stdout.write(f"received {order['number']}\n")
    while (mode := Path(FOLDER, "mode").read_text()) == "hung":
        time.sleep(0.1)
    if order["number"].startswith("L"):
        time.sleep(WORK_S)
    elif mode != "repaired":
        raise LookupError(f"No price for order {order['number']}")
    sys.stdout.write(f"billed {order['number']}\n")


def ship(order):
    sys.stdout.write(f"shipped {order['number']}\n")
