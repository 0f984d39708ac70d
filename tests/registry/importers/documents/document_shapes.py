"""The shapes in which documents state values."""

import io
from html import escape

import docx

START = [(1, "Integration Design Document"), (2, "3. Service Contracts"), (3, "3.1 Integration: Refund API")]
CONTRACT = (
    "# Integration Design Document\n\n## 3. Service Contracts\n\n### 3.1 Integration: Refunds\n\nProtocol: REST\n\n"
)


def write_markdown(blocks, *, has_tabs=False):
    texts = []
    for kind, content in blocks:
        if kind == "table" and has_tabs:
            texts.append("\n".join(map("\t".join, content)))
        elif kind == "table":
            rule = ["---"] * len(content[0])
            texts.append("\n".join(f"| {' | '.join(row)} |" for row in (content[0], rule, *content[1:])))
        elif kind == "code":
            texts.append("```{}\n{}\n```".format(*content))
        else:
            texts.append(content if kind == "p" else f"{'#' * kind} {content}")
    return "\n\n".join(texts)


def write_html(blocks, code='<pre class="brush: {}">{}</pre>'):
    page = ""
    for kind, content in blocks:
        if kind == "table":
            page += "<table>" + "".join(f"<tr><td>{'</td><td>'.join(row)}</td></tr>" for row in content) + "</table>"
        elif kind == "code":
            page += code.format(*content)
        else:
            page += "<{0}>{1}</{0}>".format("p" if kind == "p" else f"h{kind}", escape(content))
    return page


def write_storage(blocks):
    code = '<ac:structured-macro ac:name="code"><ac:parameter ac:name="language">{}</ac:parameter>'
    code += "<ac:plain-text-body><![CDATA[{}]]></ac:plain-text-body></ac:structured-macro>"
    start = '<?xml version="1.0"?><!DOCTYPE ac:confluence [<!ENTITY nbsp "&#160;">]><ac:confluence xmlns:ac="urn:a">'
    return f"{start}{write_html(blocks, code)}</ac:confluence>"


def write_archive(blocks):
    start = 'Content-Type: multipart/related; boundary="b"\n\n--b\nContent-Type: text/html\n\n'
    return f"{start}{write_html(blocks)}\n--b--\n"


def write_word(blocks):
    document = docx.Document()
    for kind, content in blocks:
        if kind == "table":
            for row, texts in zip(document.add_table(len(content), len(content[0])).rows, content, strict=True):
                for cell, text in zip(row.cells, texts, strict=True):
                    cell.text = text
        elif kind == "code":
            document.add_paragraph(content[1], style="macro")
        elif kind == "p":
            document.add_paragraph(content)
        else:
            document.add_heading(content, kind - 1)
    buffer = io.BytesIO()
    document.save(buffer)
    return buffer.getvalue()


WRITERS = {
    "a.md": write_markdown,
    "a.txt": lambda blocks: write_markdown(blocks, has_tabs=True),
    "a.html": write_html,
    "layout.html": lambda blocks: f"<table><tr><td></td><td>{write_html(blocks)}</td></tr></table>",
    "a.xml": write_storage,
    "a.doc": write_archive,
    "a.docx": write_word,
}
