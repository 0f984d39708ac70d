"""PromQL that counts the calls in a period exactly.

`rate()` misses the first calls of a series, which are the first failures of an outage. Prometheus and VictoriaMetrics
also extrapolate it differently. The difference between two samples is the same on both.
"""

LOOK_BACK = "10m"
MAX_FIRST_CALLS = 20
"""A higher first value of an unknown target may be an old total that is only scraped from now on."""
RATE_WINDOW_S = 300
"""Has enough samples for `rate()` at any usual scrape interval."""


def format_window(seconds: float) -> str:
    milliseconds = max(round(1_000 * seconds), 1)
    if milliseconds % 1_000:
        return f"{milliseconds}ms"
    return f"{milliseconds // 1_000}s"


def build_growth(counter: str, siblings: str, seconds: float) -> str:
    """Return the growth of each series per second. One that appears beside older `siblings` counts from zero."""
    window = format_window(seconds)
    samples = f"{counter}[{window}]"
    last = f"last_over_time({samples})"
    # A series starts from its value before the window, or else from an old total, or else from zero.
    before = f"last_over_time({counter}[{LOOK_BACK}] offset {window})"
    watched = f"({siblings} and {siblings} offset {window})"
    old_total = f"(min_over_time({samples}) > {MAX_FIRST_CALLS} unless on (job, instance) {watched})"
    restarted = f"(increase({samples}) and resets({samples}) > 0)"
    return f"({restarted} or ({last} - ({before} or {old_total}) >= 0) or {last}) / {max(seconds, 0.001):.3f}"
