"""Pairs of descriptions with their verdicts."""

import json
from pathlib import Path

PAIRS = json.loads(Path(__file__).with_name("pairs.json").read_text())
VERDICTS = {True: "breaking", None: "not_compared", False: "harmless"}
