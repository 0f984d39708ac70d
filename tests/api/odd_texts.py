"""Texts that no field expects."""

BOMB = b"a: &a [x,x,x,x,x,x,x,x,x]\n" + b"".join(
    b"%c: &%c [%s]\n" % (96 + n, 96 + n, b",".join([b"*%c" % (95 + n)] * 9)) for n in range(2, 10)
)
TEXTS: dict[str, tuple[str, bytes, int]] = {
    "nothing": ("json", b"", 415),
    "not json": ("json", b"overview: {}", 400),
    "a list": ("json", b"[]", 400),
    "a number": ("json", b"7", 400),
    "null": ("json", b"null", 400),
    "cut off": ("json", b'{"overview": {"purpose": "half', 400),
    "not utf-8": ("json", b'{"overview": {"purpose": "\xff\xfe"}}', 400),
    "a raw NUL": ("json", b'{"overview": {"purpose": "a\x00b"}}', 400),
    "an escaped NUL": ("json", b'{"overview": {"purpose": "a\\u0000b"}}', 400),
    "half a character": ("json", b'{"overview": {"purpose": "\\ud800"}}', 400),
    "half a character as a name": ("json", b'{"\\udfff": 1}', 400),
    "brackets 5,000 deep": ("json", b"[" * 5_000 + b"]" * 5_000, 400),
    "objects 5,000 deep": ("json", b'{"overview":' * 5_000 + b"1" + b"}" * 5_000, 400),
    "one name twice": ("json", b'{"sla": {}, "sla": {}}', 400),
    "10^400": ("json", b'{"contracts": [{"expected_requests_per_minute": 1' + b"0" * 400 + b"}]}", 400),
    "1e400": ("json", b'{"contracts": [{"expected_requests_per_minute": 1e400}]}', 400),
    "NaN": ("json", b'{"sla": {"availability_percent": NaN}}', 400),
    "20 MB": ("json", b'{"overview": {"purpose": "' + b"x" * 20_000_000 + b'"}}', 413),
    "2 MB of brackets": ("json", b"[" * 1_999_999, 400),
    "a control character": ("json", b'{"overview": {"project": "a\\u0007b"}}', 422),
    "a whole record too wide": ("json", b'{"topics": [' + b",".join([b"{}"] * 5_000) + b"]}", 422),
    "yaml bomb": ("yaml", BOMB, 400),
    "yaml anchors on themselves": ("yaml", b"a: &a [*a]", 400),
    "yaml tags": ("yaml", b"overview: !!python/object/apply:os.system ['true']", 400),
    "yaml names twice": ("yaml", b"sla: {}\nsla: {}", 400),
    "yaml depth": ("yaml", b"[" * 5_000, 400),
    "yaml of two documents": ("yaml", b"--- {}\n--- {}", 400),
    "yaml numbers as names": ("yaml", b"1: 2", 422),
    "yaml merge keys": ("yaml", b"<<: 1", 400),
    "yaml tabs": ("yaml", b"overview:\n\tpurpose: x", 400),
    "yaml NUL": ("yaml", b"overview: {purpose: 'a\x00'}", 400),
    "yaml float": ("yaml", b"contracts: [{expected_requests_per_minute: 1.5}]", 422),
}
