"""Protobuf files."""

HEAD = 'syntax = "proto3";'
HOSTILE = {
    "messages in messages": "message A {" * 5_000,
    "braces in an option": "option a = " + "{" * 5_000,
    "2 MB": "message A {}\n" * 160_000,
    "one name": "a" * 200_000,
    "numbers used twice": HEAD + "message A {" + "string a=1;" * 18_000 + "}",
    "reserved again and again": HEAD
    + "message A {" + "reserved 1 to max;" * 5_000 + "".join(f"string a{n}={n};" for n in range(1, 5_000)) + "}",
    "many reserved": HEAD
    + "message A {" + "".join(f"reserved {2 * n};" for n in range(5_000, 11_000))
    + "".join(f"int32 a{n}={n};" for n in range(1, 5_000)) + "}",
    "oneofs": HEAD + "message A {" + "".join(f"oneof o{n}{{string a{n}={n + 1};}}" for n in range(6_000)) + "}",
    "unknown types, deep inside": HEAD
    + "message A{" * 30 + "".join(f"N{n} a{n}={n};" for n in range(1, 9_000)) + "}" * 30,
    "long package": f"package {'.'.join('a' * 60 for _ in range(99))};",
    "unknown options": HEAD + "message A{string a=1[" + ",".join(f"(a{n})=1" for n in range(14_000)) + "];}",
    "dots": "message A { " + "a." * 60_000 + "b c = 1; }",
    "comments": "message A {" + "/* x */" * 25_000,
    "a number": "option a = " + "9" * 150_000 + ";",
    "NUL": "\x00" * 1_000,
    "half characters": "\ud800" * 1_000,
}  # fmt: skip
