"""Formats durations for configuration files. The input is in whole milliseconds unless stated otherwise."""


def format_seconds(ms: int) -> str:
    """Format as `0.2s`, for the JSON format of Protocol Buffers, gRPC and Istio."""
    seconds, rest = divmod(ms, 1_000)
    return f"{seconds}.{rest:03}".rstrip("0").rstrip(".") + "s"


def format_interval(length: float) -> str:
    """Format seconds with up to nine decimals, such as `0.666666667s`, for the JSON format of Protocol Buffers."""
    return f"{length:.9f}".rstrip("0").rstrip(".") + "s"


def format_compound(ms: int) -> str:
    """Format as `1m30s`, for the Kubernetes Gateway API, with up to four units of at most five digits."""
    text = ""
    for unit, length in (("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)):
        count, ms = divmod(ms, length)
        text += f"{count}{unit}" if count else ""
    return text or "0s"


def format_simple(ms: int) -> str:
    """Format as `30s` or `200ms`, for Spring Boot and nginx."""
    return f"{ms // 1_000}s" if ms and ms % 1_000 == 0 else f"{ms}ms"


def format_timespan(ms: int) -> str:
    """Format as `00:00:00.2`, for .NET."""
    days, ms = divmod(ms, 86_400_000)
    hours, ms = divmod(ms, 3_600_000)
    minutes, ms = divmod(ms, 60_000)
    seconds, rest = divmod(ms, 1_000)
    fraction = f".{rest:03}".rstrip("0") if rest else ""
    return f"{f'{days}.' if days else ''}{hours:02}:{minutes:02}:{seconds:02}{fraction}"
