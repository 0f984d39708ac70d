"""GraphQL schemas."""

SHOP = """
type Query {
  "One article."
  article(id: ID!, region: Region = WEST): Article
  old: Int @deprecated
}
extend type Mutation { rate(id: ID!, stars: Int!): Article! }
enum Region { WEST EAST }
"What is sold."
type Article { id: ID!, variants(first: Int = 3): [Article!]! }
"""
HOSTILE = {
    "deep": "{a" * 5_000,
    "2 MB": "a" * 2_000_000,
    "brackets": "[" * 5_000,
    "aliases": "{" + " ".join(f"a{n}: x {{ b }}" for n in range(1_900)) + "}",
    "many aliases": "{" + " ".join(f"a{n}: x" for n in range(9_000)) + "}",
    "overlapping": "type Query{x:Query} {" + "x{" * 50 + "x{x} " * 90 + "}" * 51,
    "fragments in a row": "{...F0}"
    + "".join(f"fragment F{n} on Q {{ ...F{n + 1} ...F{n + 1} }}" for n in range(600)) + "fragment F600 on Q {a}",
    "doubling fragments": "type Query{x:Query} {...F0}"
    + "".join(f"fragment F{n} on Query {{ ...F{n + 1} x{{...F{n + 1}}} }}" for n in range(60))
    + "fragment F60 on Query {x{x}}",
    "unknown types": "type Query{" + " ".join(f"a{n}:N{n}" for n in range(9_000)) + "}",
    "one field again and again": "type Query{" + " ".join("a:Int" for _ in range(9_000)) + "}",
    "broken interfaces": "interface I{a:Int b:Int}" + "".join(f"type T{n} implements I{{c:Int}}" for n in range(3_000)),
    "inputs in a circle": "".join(f"input A{n}{{a:A{n + 1}!}}" for n in range(1_500)) + "input A1500{a:A0!}",
    "schemas": "schema{query:Q}" * 5_000,
    "directives": "type Query{a:Int" + "@a" * 9_000 + "}",
    "quotes": '"' * 150_000,
    "NUL": "\x00",
    "half a character": "\ud800",
}  # fmt: skip
