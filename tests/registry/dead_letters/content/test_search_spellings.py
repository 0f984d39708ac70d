"""Generates conditions, spells each in many ways, and compares what is found with plain sets of orders."""

import json
import random
import re
from itertools import product
from typing import Any

import pytest

from registry.dead_letters.content import masked_matching, search_parsing, search_terms
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.term_matching import TermMatcher
from registry.dead_letters.decoding import DecodedPayload
from registry.support.errors import Invalid

CHOICES: dict[str, list[Any]] = {
    "tenant": ["nordic", "nordost", "baltic", None],
    "version": [2, 3, 30],
    "city": ["malmö", "riga"],
}
ORDERS = [
    {name: value for name, value in zip(CHOICES, values, strict=True) if value} for values in product(*CHOICES.values())
]
ALL = set(range(len(ORDERS)))
ERROR = "Warehouse not found: id is null or empty, see https://wms.example/a?b=c - load(items[0]) at db:5432 isn't up"


def examine(search, body, masked=()):
    return TermMatcher(search, Mask(masked)).examine(ERROR, DecodedPayload(json.dumps(body).encode(), (), None))


def find(search):
    matcher = TermMatcher(search, Mask([]))
    return {key for key in ALL if matcher.examine(ERROR, DecodedPayload(json.dumps(ORDERS[key]).encode(), (), None))}


def generate_term(randomness):
    choose = randomness.choice
    field = choose(list(CHOICES))
    values = randomness.sample([str(value) for value in CHOICES[field] if value], choose([1, 2]))
    texts = {key: str(order[field]) for key, order in enumerate(ORDERS) if field in order}
    quoted = [choose(["{}", '"{}"', "'{}'", "“{}”", "„{}“"]).format(choose([text, text.upper()])) for text in values]
    listed = choose([",".join(quoted), f"[{', '.join(quoted)}]", f"({','.join(quoted)})", f"({' OR '.join(quoted)})"])
    spelling, keys = choose(
        [
            *[(listed, {key for key in texts if texts[key] in values})] * 3,
            (f"{values[0][:4]}*", {key for key in texts if texts[key].startswith(values[0][:4])}),
            (f"*{values[0][-2:]}", {key for key in texts if texts[key].endswith(values[0][-2:])}),
            ("*", set(texts)),
        ]
    )
    if randomness.random() < 0.15:
        return f"({field}: {quoted[0]})", {key for key in texts if texts[key] == values[0]}
    if choose([True, False]):
        return field + choose(["=", " = ", "==", ":", "= "]) + spelling, keys
    return field + choose(["!=", " != ", "≠", " !="]) + spelling, ALL - keys


def generate_condition(randomness, depth):
    choose = randomness.choice
    if depth == 0:
        search, keys = generate_term(randomness)
    else:
        (left, left_keys), (right, right_keys) = (generate_condition(randomness, choose(range(depth))) for _ in "ab")
        both = choose([" ", ", ", ",", "; ", ";", " AND ", " and ", " && ", "&&", " & ", ", And "])
        either = choose([" OR ", " or ", " Or ", " || ", "||", " | "])
        joint, keys = choose([(both, left_keys & right_keys), (either, left_keys | right_keys)])
        search = choose(["({})", "( {} )"]).format(left + joint + right)
    if randomness.random() < 0.3:
        return choose(["-", "!", "NOT ", "not ", "Not ", "! "]) + search, ALL - keys
    return search, keys


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("depth", range(4))
def test_each_spelling_finds_what_was_meant(depth):
    randomness = random.Random(depth)
    for _ in range(150):
        search, keys = generate_condition(randomness, depth)
        assert find(search) == keys, search
        assert find(search_terms.write(search_parsing.parse(search))) == keys, search


@pytest.mark.parametrize(
    "search",
    [
        *("tenant!=nordic, baltic", "tenant!=nordic or baltic", "tenant!=nordic and baltic", "tenant!=nordic|baltic"),
        *("tenant!=nordic;baltic", "tenant!=[nordic", "tenant!={nordic,baltic}", "tenant!=[]", "tenant!=/nord/"),
        *("tenant=!nordic", "tenant:!nordic", "tenant<>nordic", "tenant!~nord", "tenant=not nordic", "tenant! =nordic"),
        *("tenant not in (nordic)", "tenant NOT IN [nordic]", "-tenant: nordic", "- tenant=nordic", "-nordic,baltic"),
        *("version:>2", "version:2..3", "a=1 b=2 OR c=3", "a=1 OR b=2 AND c=3", "(a=1", "a=1)", "()", "a=1 or", "NOT"),
        *("[tenant=nordic]", "items[0].sku!=a", "ten*!=nordic", "tenant!= version=3", "tenant!=“nordic", "no*dic", "*"),
        *("tenant!=nordic AND baltic", "- nordic", "no:tenant", "is:open", "tenant:-nordic", "id!=urn:a,urn:b"),
        *("age:-24h", "age:+7d", "!lastSeen:-30m", "tenant=nordic timestamp:-2w"),
        *('{"": 1}', "has:*", "has:ci*"),
        *("404 NOT FOUND", "-1042", "a=1 and not found", "•••••", "except tenant=nordic", "tenant not = nordic"),
        *("(" * 400 + "a" + ")" * 400, "--tenant=nordic", "tenant!='nordic", "tenant!=`nordic`", "a=1 xor b=2", '""'),
    ],
)
def test_a_doubtful_spelling_is_refused(search):
    with pytest.raises(Invalid):
        find(search)


@pytest.mark.parametrize("search", [ERROR, "not found", "null or empty", "db:5432", "Wareh*", "-timeout", "has:city"])
def test_words_of_the_error_find_all(search):
    assert find(search) == ALL


@pytest.mark.parametrize("search", ["-nordic", "!nordic", "NOT nordic", 'not "nordic"'])
def test_a_word_is_excluded(search):
    assert find(search) == {key for key in ALL if ORDERS[key].get("tenant") != "nordic"}


@pytest.mark.parametrize("layout", [{}, {"indent": 2}, {"separators": (",", ":")}])
def test_pasted_json_finds_its_message(layout):
    body = {"total": -1.5, "note": "a, (b*) or c", "tags": ["x", "y"], "sizes": [1, -2], "to": {"no": None}, "more": []}
    search = json.dumps(body, **layout)
    assert all(examine(line, body) for line in [search, *search.splitlines()] if ":" in line)
    assert not examine(search, body | {"note": "a, (bb) or c"})


def test_any_text_is_refused_or_written_as_it_was_read():
    randomness = random.Random(1)
    pieces = [*"aab1  =!-*\"',;:()[]{}|“”\\", " OR ", "not ", "a=", "a:"]
    for _ in range(5_000):
        search = "".join(randomness.choices(pieces, k=randomness.randint(1, 7)))
        try:
            clauses = search_parsing.parse(search)
        except Invalid:
            continue
        assert clauses or not search.strip()
        assert search_parsing.parse(search_terms.write(clauses)) == clauses, search


@pytest.mark.parametrize("wrap", [dict, json.dumps, lambda customer: [customer]])
@pytest.mark.parametrize("customer", [{"country": "SE"}, {"country": "LV"}, {"other": 1}, {}])
def test_what_is_below_a_masked_field_is_unknown_whatever_it_is(wrap, customer):
    body = {"tenant": "nordic", "customer": wrap(customer), "shop": {"country": "NL"}}
    answers = {
        None: ["country=SE", "country!=SE", "not country=S*", "-(country:SE tenant=nordic)", "other=*", "other!=*"],
        True: ["country=NL", "shop.country!=SE", "tenant!=baltic", "country=SE OR tenant=nordic", "$.other!=*"],
        False: ["country!=NL", "country!=SE tenant=baltic"],
    }
    for answer, searches in answers.items():
        for search in searches:
            assert examine(search, body, ["customer"]) is answer, search


@pytest.mark.parametrize(
    "search", ["tenant: nordic version: 3", "Tenant: nordic, version: 3", "version=3 tenant: nordi*"]
)
def test_a_space_may_follow_the_colon(search):
    assert find(search) == {key for key in ALL if ORDERS[key].get("tenant") == "nordic" and ORDERS[key]["version"] == 3}


@pytest.mark.parametrize("error", ["TimeoutError: no answer", "KeyError: 'sku'", "redis: nil", "city: is too long"])
def test_a_pasted_error_with_a_colon_finds_its_message(error):
    matcher, payload = TermMatcher(error, Mask([])), DecodedPayload(b'{"redis": 1, "city": "is"}', (), None)
    assert [matcher.examine(text, payload) for text in (error, ERROR)] == [True, False]


def list_texts(letters, max_length):
    return ["".join(text) for length in range(max_length + 1) for text in product(letters, repeat=length)]


@pytest.mark.parametrize("layout", ["{}", "ab{}", "{}ab", "a{}a", "{}b{}", "a{}b{}"])
def test_a_partly_masked_value_decides_exactly_if_all_hidden_texts_agree(layout):
    values = {layout.format(*hidden) for hidden in product([*list_texts("ab", 4), "c"], repeat=2)}
    for pattern in list_texts("ab*", 4):
        expression = re.compile(pattern.replace("*", ".*"))
        answers = {bool(expression.fullmatch(value)) for value in values}
        term = search_terms.Term(pattern.upper(), "error", is_pattern="*" in pattern)
        answer = masked_matching.compare(term, layout.replace("{}", "•••••"))
        assert answer is (answers.pop() if len(answers) == 1 else None), pattern
