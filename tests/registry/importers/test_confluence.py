"""A page of Confluence reads the same in its storage format and in its export for Word. What is lost is listed."""

import pytest

from registry.design.record.findings import InvalidRecord
from registry.importers.reading import archives
from registry.importers.reading.conversion import convert
from tests.attached_files import PNG, PNG_DIGEST

from .confluence_pages import EXPORTED_PAGE, START, STORED_PAGE, build_export, build_macro
from .documents.sample_documents import import_file, map_notes


def build_task(status, body):
    state = f"<ac:task-id>11</ac:task-id><ac:task-status>{status}</ac:task-status>"
    return f"<ac:task>{state}<ac:task-body>{body}</ac:task-body></ac:task>"


CODE = "<ac:plain-text-body><![CDATA[<a>\n  <![CDATA[&amp;]]]]><![CDATA[>\n</a>]]></ac:plain-text-body>"
SPELLINGS = {
    "- [x] Signed\n- [ ] Tested": (
        f"<ac:task-list>{build_task('complete', 'Signed')}{build_task('incomplete', 'Tested')}</ac:task-list>",
        '<ul class="inline-task-list"><li class="checked">Signed</li><li>Tested</li></ul>',
    ),
    "BLOCKED LATE": (
        build_macro("status", colour="Red", title="BLOCKED") + build_macro("status", title="LATE"),
        '<span class="status-macro aui-lozenge">BLOCKED</span><span class="status-macro">LATE</span>',
    ),
    "```xml\n<a>\n  <![CDATA[&amp;]]>\n</a>\n```": (
        build_macro("code", CODE, language="xml"),
        '<pre data-syntaxhighlighter-params="brush: xml">&lt;a>\n  &lt;![CDATA[&amp;amp;]]>\n&lt;/a></pre>',
    ),
    "Warning\n\nNever twice": (
        build_macro("warning", "<ac:rich-text-body><p>Never twice</p></ac:rich-text-body>"),
        '<div class="confluence-information-macro confluence-information-macro-warning">'
        '<span class="aui-icon confluence-information-macro-icon"></span><p>Never twice</p></div>',
    ),
    "✓ on 2027-03-01 → live": (
        '<p><ac:emoticon ac:name="tick" /> on <time datetime="2027-03-01" /> &rarr; live</p>',
        '<p><img class="emoticon" src="a1" data-emoticon-name="tick" alt="(Haken)"> on 2027-03-01 → live</p>',
    ),
    "[Runbook](https://example.com/?a=1&b=2)": (
        '<ac:link><ri:url ri:value="https://example.com/?a=1&amp;b=2"/><ac:link-body>Runbook</ac:link-body></ac:link>',
        '<a href="https://example.com/?a=1&amp;b=2">Runbook</a>',
    ),
    "Decided\n\nUse REST": (
        '<ac:adf-extension><ac:adf-node type="decision-item"><ac:adf-attribute key="state">DECIDED</ac:adf-attribute>'
        "<ac:adf-content>Use REST</ac:adf-content></ac:adf-node><ac:adf-fallback>Use REST</ac:adf-fallback>"
        "</ac:adf-extension>",
        "<p>Decided</p><p>Use REST</p>",
    ),
}


@pytest.mark.parametrize("expected", SPELLINGS)
def test_both_formats_give_the_same_text(expected):
    stored, exported = SPELLINGS[expected]
    for content in (stored.encode(), build_export(exported)):
        text, losses = convert(content)
        assert (text.strip(), losses) == (expected, [])


@pytest.mark.parametrize(
    ("markup", "expected", "loss"),
    [
        (build_macro("drawio", diagramName="Flow"), "", "The macro drawio is not imported: “diagramName Flow”"),
        (build_macro("include", page='<ac:link><ri:page ri:content-title="Terms"/></ac:link>'), "", "Terms"),
        (build_macro("tabs", "<ac:rich-text-body>Daily</ac:rich-text-body>"), "Daily", "the macro tabs"),
        (build_macro("jira", serverId="7", key="PAY-1"), "PAY-1", "Jira issue"),
        ('<ac:link><ri:page ri:content-title="Terms"/></ac:link>', "Terms", "has no URL"),
        ('<ac:link><ri:user ri:account-id="5b10"/></ac:link>', "@unknown", "5b10"),
        ("<ac:placeholder>Type the owner</ac:placeholder>", "", "Type the owner"),
        ("<ac:novelty>Daily</ac:novelty>", "Daily", "<ac:novelty>"),
    ],
)
def test_what_is_not_read_is_listed(markup, expected, loss):
    text, [sentence] = convert(markup.encode())
    assert text.strip() == expected
    assert loss in sentence


FILES = {
    "page.xml": STORED_PAGE.encode(),
    "page.html": STORED_PAGE.encode("cp1252"),
    "page.txt": STORED_PAGE.encode("utf-16"),
    "": STORED_PAGE.encode("utf-8-sig"),
    "without-macros.xml": f"{START}<p>It is LIVE</p>".encode(),
    "Page+1.2.DOC": EXPORTED_PAGE.replace(b"\n", b"\r\n"),
    "page.mht": build_export(f"{START}<p>It is LIVE</p>", "cp1252"),
    "padded.doc": EXPORTED_PAGE.replace(b"\n", b" \n").replace(b"\n \n", b"\n\n"),
    "renamed.docx": EXPORTED_PAGE,
    "export.zip": archives.pack([("page.doc", EXPORTED_PAGE), ("pom.xml", b"<project/>")]),
}


@pytest.mark.parametrize("name", FILES)
def test_a_page_is_read_however_it_was_saved(name):
    imported = import_file(FILES[name], name, encoding="cp1252" if name == "page.html" else "")
    assert (imported.title, map_notes(imported)) == ("Büro link", {"Scope": "It is LIVE"})


def test_pictures_of_an_export_are_attached_and_other_files_are_listed():
    export = build_export(f'{START}<img src="a1"><img src="b2">', a1=PNG, c3=b"%PDF-")
    imported = import_file(export, "page.doc")
    assert [attachment["sha256"] for attachment in imported.document["attachments"]] == [PNG_DIGEST]
    assert [note.text for note in imported.left_out] == [
        "A picture can't be read from the export: “b2”",
        "A file in the export is not imported: “c3”",
    ]


def test_an_attachment_beside_a_stored_page_is_attached():
    page = f'{START}<ac:image><ri:attachment ri:filename="the flow.png"/></ac:image>'
    imported = import_file(archives.pack([("page.xml", page.encode()), ("the flow.png", PNG)]), "page.zip")
    assert imported.document["attachments"] == [{"name": "the flow.png", "sha256": PNG_DIGEST}]


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (EXPORTED_PAGE[:-60], "whose end is missing"),
        (EXPORTED_PAGE.replace(b"text/html", b"text/plain"), "without a page"),
        (b"<ac:layout>" * 2_000, "nested too deeply"),
        (b"<definitions/>", "is XML"),
    ],
    ids=["cut", "no page", "deep", "other XML"],
)
def test_an_unreadable_page_is_refused_with_the_cause(content, message):
    with pytest.raises(InvalidRecord) as refusal:
        import_file(content, "page.xml")
    assert message in refusal.value.problems[0].message
