"""Writes as plain text what Word and HTML express by formatting: numbers of lists, symbols and formulas."""

import re

SYMBOL_FONTS = {
    "wingdings": dict(zip(" opqr¨xýþüûàèßçó§nlJL", " ☐☐☐☐☐☒☒☑✓✗→→←←⇔▪■●☺☹", strict=True)),
    "wingdings2": dict(zip(" £*RQSTPO", " ☐☐☑☒☒☒✓✗", strict=True)),
    "webdings": dict(zip(" acr", " ✓☐✗", strict=True)),
    "symbol": dict(zip(" abdlmpsDSW£³¹»±´¥®¬«Þ·°Ö-ÒÔ", " αβδλμπσΔΣΩ≤≥≠≈±×∞→←↔⇒•°√−®™", strict=True))
    | {sign: sign for sign in "0123456789.,:/()%+<=>"},
}
FORMULAS = {"sup": "{}^{}", "sub": "{}_{}", "subsup": "{}_{}^{}", "f": "({}/{})", "frac": "({}/{})", "ary": "_{}^{} {}"}
FORMULAS |= {"ad": "{1}^(1/{0})", "root": "{}^(1/{})"}
"""By the names of the elements of Word and MathML, without the letter in front: sSup and msup are the same."""
ROMAN_DIGITS = ("", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix")
_LETTER = re.compile("[!-ÿ\uf020-\uf0ff]")
_INDEX_BEFORE_TERM = re.compile(r"([_^][^\W_]+)\x00(?=\w)")
_SEQUENCE = re.compile(r"omath|e|num|den|su[bp]|deg|lim|fname|func|box|ins|semantics|m(?:row|style|[ino]|text)")


def format_number(number: int, style: str) -> str:
    """`style` is the type of a list in HTML, such as "a" or "I", or "01" for two digits."""
    if style.lower() not in ("a", "i") or not 0 < number < 100:
        return str(number).zfill(2 if style == "01" else 1)
    roman = ROMAN_DIGITS[number // 10].translate(str.maketrans("ivx", "xlc")) + ROMAN_DIGITS[number % 10]
    letters = roman if style.lower() == "i" else chr(ord("a") + (number - 1) % 26) * ((number + 25) // 26)
    return letters.upper() if style.isupper() else letters


def decode_symbols(text: str, font: str) -> str:
    """Symbol fonts draw their signs in the places of letters, which Word may store from U+F000 on."""
    signs = SYMBOL_FONTS.get(font.lower().replace(" ", ""))
    return _LETTER.sub(lambda letter: signs.get(chr(ord(letter[0]) & 0xFF), "\ufffd"), text) if signs else text


def format_formula(name: str, operands: list[str]) -> str:
    """The parts of an element without a notation stand between ⟦ and ⟧, by which the change is found and listed."""
    if name == "msqrt" or (name == "rad" and not any(operands[:-1])):
        return f"√({''.join(operands)})"
    if (pattern := FORMULAS.get(name[1:] or name)) and pattern.count("{") == len(operands):
        return pattern.format(*(term if re.fullmatch(r"\d+|.", term) else f"({term})" for term in operands))
    sequence = _INDEX_BEFORE_TERM.sub(r"\1 ", "\0".join(operands)).replace("\0", "")
    return sequence if _SEQUENCE.fullmatch(name) else f"⟦{', '.join(operands)}⟧"
