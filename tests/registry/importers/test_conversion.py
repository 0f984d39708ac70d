"""What Word and HTML express by formatting keeps its meaning, or is listed as lost."""

import re

import pytest

from registry.exporting.note_html import render_note
from registry.importers import Folder, read_folder
from registry.importers.reading import archives, word
from registry.importers.reading.conversion import convert
from tests.attached_files import PNG

NAMESPACE = "http://schemas.openxmlformats.org/wordprocessingml/2006/main"


def build_word(body, files=(), **parts):
    """The tags and attributes are written without their prefix."""

    def build_part(name, content):
        prefixed = re.sub(r' (\w+)="', r' w:\1="', re.sub("<(/?)", r"<\1w:", content))
        return f"word/{name}.xml", f'<w:{name} xmlns:w="{NAMESPACE}">{prefixed}</w:{name}>'.encode()

    named_parts = {"document": f"<body>{body}</body>"} | parts
    return archives.pack([*(build_part(*part) for part in named_parts.items()), *files])


def run(text, properties=""):
    return f"<r><rPr>{properties}</rPr><t>{text}</t></r>"


def paragraph(content, properties=""):
    return f"<p><pPr>{properties}</pPr>{content if '<' in content else run(content)}</p>"


def number(list_id, depth=0):
    return f'<numPr><ilvl val="{depth}"/><numId val="{list_id}"/></numPr>'


def style(style_id, name, content=""):
    return f'<style styleId="{style_id}"><name val="{name}"/>{content}</style>'


def field(instruction, control="", shown=""):
    begin = f'<r><fldChar fldCharType="begin"><ffData>{control}</ffData></fldChar></r>'
    return f'{begin}<r><instrText>{instruction}</instrText></r>{shown}<r><fldChar fldCharType="end"/></r>'


def build_scheme(scheme_id, *levels):
    content = "".join(
        f'<lvl ilvl="{depth}"><start val="1"/><numFmt val="{kind}"/><lvlText val="{pattern}"/></lvl>'
        for depth, (kind, pattern) in enumerate(levels)
    )
    definition = f'<num numId="{scheme_id}"><abstractNumId val="{scheme_id}"/></num>'
    return f'<abstractNum abstractNumId="{scheme_id}">{content}</abstractNum>{definition}'


NUMBERING = (
    build_scheme(1, ("decimal", "%1."), ("lowerLetter", "%2)"), ("upperRoman", "%1.%2.%3"))
    + build_scheme(2, ("decimal", "%1"), ("decimal", "%1.%2"))
    + build_scheme(3, ("decimalZero", "REQ-%1"))
    + build_scheme(4, ("bullet", "☐"), ("bullet", "o"))
    + '<num numId="5"><abstractNumId val="1"/><lvlOverride ilvl="0"><startOverride val="1"/></lvlOverride></num>'
)
STYLES = (
    style("berschrift1", "heading 1", f"<pPr>{number(2)}</pPr>")
    + style("Part", "Part", f'<pPr>{number(2, 1)}<outlineLvl val="1"/></pPr>')
    + style("Annex", "Annex", '<basedOn val="berschrift1"/><pPr><numPr><numId val="0"/></numPr></pPr>')
    + style("Plain", "Plain", '<basedOn val="Annex"/><pPr><outlineLvl val="9"/></pPr>')
    + style("T3", "Titre 3")
    + style("Own", "Our chapter")
    + style("Circle", "Circle", '<basedOn val="Circle"/>')
    + style("Old", "Old", "<rPr><dstrike/></rPr>")
    + style("Hint", "Hint", "<rPr><vanish/></rPr>")
)
RAISED, LOWERED = '<vertAlign val="superscript"/>', '<vertAlign val="subscript"/>'
X, TWO = "<r><t>x</t></r>", "<r><t>2</t></r>"


def convert_word(body, **parts):
    return convert(build_word(body, styles=STYLES, numbering=NUMBERING, **parts))


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        (f"<sdt><sdtPr><checkbox/></sdtPr><sdtContent>{run('☐')}</sdtContent></sdt>{run(' Encrypted')}", "☐ Encrypted"),
        (field("FORMCHECKBOX", '<checkBox><default val="0"/><checked/></checkBox>'), "☒"),
        (field("FORMCHECKBOX", '<checkBox><default val="1"/><checked val="0"/></checkBox>'), "☐"),
        (field("FORMDROPDOWN", '<ddList><result val="1"/><listEntry val="a"/><listEntry val="b"/></ddList>'), "b"),
        (field('HYPERLINK "https://example.com"', shown=run("Docs")) + run("."), "[Docs](https://example.com)."),
        (f'<fldSimple instr="REF a">{run("3.1")}</fldSimple><fldSimple instr="PAGE"/>', "3.1"),
        ('<r><sym font="Wingdings" char="F0FE"/><sym font="Wingdings 2" char="00A3"/></r>', "☑☐"),
        (run("ü", '<rFonts ascii="Wingdings"/>') + run("£ 5 ☐", '<rFonts ascii="Symbol"/>'), "✓≤ 5 ☐"),
        (run("10") + run("-", RAISED) + run("6", RAISED) + run(" CO") + run("2", LOWERED), "10⁻⁶ CO₂"),
        (run("2") + run("k+1", RAISED) + run(" on the 1") + run("st", RAISED), "2^(k+1) on the 1st"),
        (
            run("RE", "<strike/>") + run("ST", '<rStyle val="Old"/>') + run(" gRPC", '<strike val="0"/>'),
            "~~REST~~ gRPC",
        ),
        (
            f"<oMath><f><num>{TWO}{X}</num><den><sSup><e>{X}</e><sup>{TWO}</sup></sSup></den></f></oMath>",
            "((2x)/(x^2))",
        ),
        (f'<oMath><d><dPr><begChr val="⌈"/><endChr val="⌉"/></dPr><e>{X}</e></d></oMath>', "⌈x⌉"),
        (f"<oMath><rad><deg/><e>{X}</e></rad></oMath>", "√(x)"),
        (f"<oMath><rad><deg>{TWO}</deg><e>{X}</e></rad></oMath>", "x^(1/2)"),
        (run("10") + run("6", '<position val="8"/>') + run(" H") + run("2", '<position val="-4"/>'), "10⁶ H₂"),
        (f"<oMath><sSup><e>{X}</e><sup>{TWO}</sup></sSup>{X}</oMath>", "x^2 x"),
        (run("1") + run("0", '<position val="1"/>'), "10"),
        (run("a", "<b/>") + "<bookmarkStart/>" + run("b", "<b/>"), "**ab**"),
        (f"<future>{run('New')}</future>", "New"),
        (run("&gt; 5 ms"), "\\> 5 ms"),
    ],
)
def test_word_keeps_the_meaning_of_a_line(content, expected):
    assert convert_word(paragraph(content)) == (expected, [])


def test_headings_are_found_by_level_style_and_contents_and_have_their_numbers():
    names = ("berschrift1", "Part", "Part", "berschrift1", "Part", "Annex", "Plain", "T3", "Own", "Circle")
    body = "".join(paragraph("A", f'<pStyle val="{name}"/>') for name in names) + paragraph(
        "A", '<outlineLvl val="1"/>'
    )
    text, _ = convert_word(paragraph(field('TOC \\o "1-2" \\t "Our chapter;2"')) + body)
    marks = ["## 1", "### 1.1", "### 1.2", "## 2", "### 2.1", "##", "", "####", "###", "", "###"]
    assert [line.removesuffix("A").strip() for line in text.split("\n\n")] == marks


def test_lists_have_the_numbers_that_word_shows():
    places = [(1, 0), (1, 1), (1, 1), (1, 2), (1, 0), (1, 1), (0, 0), (1, 0), (5, 0), (5, 0), (3, 0), (4, 0), (4, 1)]
    text, _ = convert_word("".join(paragraph("x", number(*place)) for place in places))
    assert text.split("\n") == [
        *("1. x", "   - a) x", "   - b) x", "     - 1.b.I x", "2. x", "   - a) x", "", "x", ""),
        *("3. x", "1) x", "2) x", "- REQ-01 x", "- [ ] x", "  - x"),
    ]


def test_cells_keep_their_lines_and_columns():
    def cell(content, properties=""):
        return f"<tc><tcPr>{properties}</tcPr>{content}</tc>"

    inner = f"<tbl><tr>{cell('<p/>')}{cell(paragraph('in'))}</tr></tbl>"
    head = cell(paragraph("A"), '<gridSpan val="2"/>') + cell(paragraph("slot:") + paragraph("  dock: 4"))
    rows = f'<tr>{head}</tr><tr><trPr><gridBefore val="1"/></trPr>{cell(paragraph("b"))}{cell(inner)}</tr>'
    text, _ = convert_word(f"<tbl>{rows}</tbl>")
    assert text == "| A |  | slot:<br>\xa0\xa0dock: 4 |\n| --- | --- | --- |\n|  | b | \\| in |"


def test_notes_text_boxes_and_headers_are_kept():
    box = f"<r><pict><shape><txbxContent>{paragraph('Boxed')}</txbxContent></shape></pict></r>"
    text, losses = convert_word(
        paragraph(run("Daily") + '<r><footnoteReference id="7"/><commentReference id="0"/></r>' + box),
        footnotes=f'<footnote id="0" type="separator"><p/></footnote><footnote id="7">{paragraph("Mo-Fr")}</footnote>',
        comments=f'<comment id="0" author="Ann">{paragraph("Why?")}</comment>',
        header1=paragraph("1.2"),
        footer1=paragraph("3"),
    )
    assert text.replace("\\", "").split("\n\n") == [
        *("Daily[footnote 1][comment 1]", "Boxed", "## Footnotes and comments", "[comment 1] Ann", "Why?"),
        *("[footnote 1]", "Mo-Fr", "## Page headers and footers", "1.2"),
    ]
    assert losses == ["A shape, chart or embedded file is not imported."]


@pytest.mark.parametrize(
    ("content", "loss"),
    [
        (run("Se", "<vanish/>") + run("cret", '<rStyle val="Hint"/>'), "Hidden text is not imported: “Secret”"),
        ("<del><r><delText>not</delText></r></del>", "A tracked deletion is not imported: “not”"),
        ('<r><drawing><docPr descr="Load"/></drawing></r>', "A shape, chart or embedded file is not imported: “Load”"),
        (
            f"<sdt><sdtPr><showingPlcHdr/></sdtPr><sdtContent>{run('Choose ')}{run('one.')}</sdtContent></sdt>",
            "The prompt of an empty field is not imported: “Choose one.”",
        ),
        ("<r><future/></r>", "The element <word-future> is not imported."),
        ("<r><future><inner/></future></r>", "The element <word-inner> is not imported."),
    ],
)
def test_what_word_loses_is_listed(content, loss):
    imported = read_folder(Folder.from_upload(build_word(paragraph(run("Kept") + content), styles=STYLES), "a.docx"))
    assert imported.document["notes"][0]["text"] == "Kept"
    assert loss in [note.text for note in imported.left_out if note.kind == "left"]


def test_a_picture_that_is_shown_very_often_does_not_fill_the_memory(monkeypatch):
    monkeypatch.setattr(word, "MAX_FILE_SIZE", 12_000)
    links = b'<Relationships><Relationship Id="a" Target="media/a.png"/></Relationships>'
    files = [("word/_rels/document.xml.rels", links), ("word/media/a.png", PNG.ljust(7_500))]
    text, losses = convert(build_word(paragraph('<r><drawing><blip embed="a"/></drawing></r>' * 60), files))
    assert (text.count("base64"), losses) == (2, ["A shape, chart or embedded file is not imported."])


@pytest.mark.parametrize(
    ("page", "expected"),
    [
        (
            "<p>Max retries:\n  3\n(if <b>safe\nto</b>)</p><pre>a\n  b</pre>",
            "Max retries: 3 (if **safe to**)\n\n```\na\n  b\n```",
        ),
        ("<input type=checkbox checked>A <input type=radio>B <input value=5>", "☒ A ☐ B 5"),
        ('<ul><li><div class="checkbox checkbox-on"></div>A<li><p class="checkbox-off"></p>B</ul>', "- [x] A\n- [ ] B"),
        ('<span role="checkbox" aria-checked="true"></span>A', "☒ A"),
        ('10<span style="position: relative; top: -.5em">6</span> H<font style="bottom: -3px">2</font>', "10⁶ H₂"),
        ('<style>.a, p .b { vertical-align: 4pt }</style><p>10<span class="b">6</span>', "10⁶"),
        ('<p>1</p><p style="top: 4px">2 <span style="vertical-align: top">3</span>', "1\n\n2 3"),
        ('<div style="font-size: 0"><p style="font-size: 9pt">A <span style="font-size: 0.8em">B</span></div>', "A B"),
        ("<style>body, i.a, .b .a, .a:hover { display: none }</style><p class=a>A", "A"),
        ("<math><msqrt><mi>x</mi><mo>+</mo><mn>1</mn></msqrt></math>", "√(x+1)"),
        ("<select><option>REST<option selected>gRPC</select>", "gRPC"),
        ('<ul class="inline-task-list"><li class="checked">A<li>B</ul>', "- [x] A\n- [ ] B"),
        ('<span class="status-macro">DONE</span> <img alt="(tick)" src="check.svg">', "DONE ✓"),
        ('<span style="font-family: Wingdings">þ</span>', "☑"),
        ('10<sup>6</sup> T<sub>max</sub> m<span style="vertical-align: super">2</span>', "10⁶ T_(max) m²"),
        ('<div style="text-decoration: line-through"><p>A</p><p><s>B</s></p></div>', "~~A~~\n\n~~B~~"),
        ("<style>@media print{.a{}.c{display:none}}.c{text-decoration:line-through}</style><p class=c>A", "~~A~~"),
        ("<math><mfrac><mi>a</mi><msup><mn>2</mn><mi>n</mi></msup></mfrac></math>", "(a/(2^n))"),
        (
            '<ol type=a start=26><li>A<li>B</ol>x<ol style="list-style-type: upper-roman" start=49><li>C</ol>',
            "- z. A\n- aa. B\n\nx\n\n- XLIX. C",
        ),
        ("<h2><b><b>A</b></b><b>B</b></h2><details><summary>C</summary>D</details>", "## AB\n\nC\n\nD"),
        ('<ol id="breadcrumbs"><li>Home</ol><div class="toc-macro">A</div>B', "B"),
        (
            "<table><tr><td><p>a|b</p><p>c<br>d</p><pre>e\n  f</pre></table>",
            "| a\\|b<br>c<br>d<br>e<br>\xa0\xa0f |\n| --- |",
        ),
    ],
)
def test_html_keeps_its_meaning(page, expected):
    assert convert(page.encode("ascii", "xmlcharrefreplace")) == (expected, [])


@pytest.mark.parametrize(("count", "is_read"), [("10", True), ("1<sup>0</sup>", False), ("<s>10</s>", False)])
def test_a_power_or_a_struck_number_fills_no_field(count, is_read):
    page = f"<h2>3. Service Contracts</h2><h3>3.1 stock</h3><h4>Retry Policy</h4><p>Max retries: {count}"
    [contract] = read_folder(Folder.from_upload(page.encode(), "a.html")).document["contracts"]
    assert ("policy" in contract) == is_read


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        (f'<f><fPr><type val="noBar"/></fPr><num>{X}</num><den>{TWO}</den></f>', "⟦x, 2⟧"),
        (f"<m><mr><e>{X}</e><e>{TWO}</e></mr></m>", "⟦⟦x, 2⟧⟧"),
        (f"<future><e>{X}</e></future>", "⟦x⟧"),
        ('<math><mfrac linethickness="0px"><mi>n</mi><mi>k</mi></mfrac></math>', "⟦n, k⟧"),
        ("<math><menclose><mn>5</mn></menclose></math>", "⟦5⟧"),
    ],
)
def test_a_formula_without_a_plain_spelling_is_listed_as_changed(content, expected):
    source = content.encode() if "<math>" in content else build_word(paragraph(f"<oMath>{content}</oMath>"))
    assert convert(source) == (expected, [f"A formula has no plain spelling, and is changed: “{expected}”"])


def test_underscores_stay_text():
    line = "__init__, _a_ and max_age"
    assert render_note(convert(f"<p>{line}".encode())[0], {}, heading_level=1).strip() == f"<p>{line}</p>"


def test_an_empty_field_keeps_its_cell():
    prompt = f"<sdt><sdtPr><showingPlcHdr/></sdtPr><sdtContent><tc>{paragraph('Choose')}</tc></sdtContent></sdt>"
    assert convert_word(f"<tbl><tr>{prompt}<tc>{paragraph('B')}</tc></tr></tbl>")[0].startswith("|  | B |")


def test_the_title_of_a_note_says_what_is_struck():
    page = b"<h2>1.2 <s>GET /old</s>(v1)</h2><p>A<h2>~~B~~ __init__</h2><p>C"
    notes = read_folder(Folder.from_upload(page, "a.html")).document["notes"]
    assert [note["title"] for note in notes] == ["1.2 [deleted: GET /old](v1)", "~~B~~ __init__"]


def test_reversed_list_counts_down():
    assert re.findall(r"\d", convert(b"<ol reversed><li>a<li>b<li>c</ol>")[0]) == ["3", "2", "1"]


def test_the_page_shows_the_numbers_of_the_source():
    page = b"<ol start=0><li>a<li value=5>b<ol start=3><li>c</ol><li>d</ol><p> </p><ol><li>e</ol>"
    shown = render_note(convert(page)[0], {}, heading_level=1)
    assert re.findall(r'<ol(?: start="(\d)")?>', shown) == ["0", "5", "3", ""]
    assert shown.count("<li>") == 5


@pytest.mark.parametrize(
    ("page", "loss"),
    [
        ('<div style="display: none"><p>Old</p></div>', "Hidden text is not imported: “Old”"),
        (
            '<iframe src="https://example.com/a"></iframe>',
            "The element <iframe> is not imported: “https://example.com/a”",
        ),
        ("<svg><g><path/><text>Gate</text></g></svg>", "The element <svg> is not imported: “Gate”"),
        ('<span style="font-size: 0px"><b>Old</b></span>', "Hidden text is not imported: “Old”"),
        ('<span style="opacity: 0">Old</span>', "Hidden text is not imported: “Old”"),
        *(
            (
                f"<style>/* a */ .z {{}} {selector} {{ display: none }}</style><div id=d><p class='a b' lang=en>Old",
                "Hidden text is not imported: “Old”",
            )
            for selector in (".x,\n.b", "p.a.b", "#d > p", "div .a", '[lang="en"]')
        ),
        (
            "<style>p + p { display: none }</style>",
            "Some rules that may hide or strike text are not read: “p + p”",
        ),
        ('<div class="check-mark"></div>', "The element <div> is not imported: “check-mark”"),
        ("<math><mn>1</mn><mphantom><mn>9</mn></mphantom></math>", "The element <mphantom> is not imported: “9”"),
        ('<x-gauge title="Load"></x-gauge>', "The element <x-gauge> is not imported: “Load”"),
        ('<span class="fa fa-check"></span>', "An icon is not imported: “fa fa-check”"),
        ('<span style="font-family: Wingdings">A</span> Call', "A symbol is not recognized: “\ufffd Call”"),
    ],
)
def test_what_html_loses_is_listed(page, loss):
    assert convert(f"<p>Kept</p>{page}".encode())[1] == [loss]


@pytest.mark.slow
@pytest.mark.large_input
def test_a_long_numbered_list_is_converted():
    assert convert(b"<ol>" + b"<li>a" * 3_000)[0].endswith("\n3000. a")


def test_a_link_in_a_simple_field_keeps_its_address():
    instruction = r"HYPERLINK &quot;https://example.com/run&quot; \l &quot;top&quot;"
    content = build_word(paragraph(f'<fldSimple instr="{instruction}">{run("Runbook")}</fldSimple>'))
    assert Folder.from_upload(content, "a.docx").decode("a.docx").strip() == "[Runbook](https://example.com/run#top)"


def test_a_tracked_insertion_is_named():
    text, losses = convert(build_word(paragraph(f"<ins>{run('Max retries: ')}</ins><ins>{run('9')}</ins>")))
    assert text.strip() == "Max retries: 9"
    assert losses == ["A tracked insertion is read as if it was accepted: “Max retries: 9”"]
