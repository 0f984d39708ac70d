"""HTML from the clipboard, in the shapes that wikis and Word write."""

from registry.document.pasted import rich_text


def write_word_item(level, marker, text):
    return (
        f"<p class=MsoListParagraph style='mso-list:l0 level{level} lfo1'><![if !supportLists]>"
        f"<span style='font-family:Symbol'><span style='mso-list:Ignore'>{marker}<span>&nbsp;</span></span></span>"
        f"<![endif]>{text}<o:p></o:p></p>\n"
    )


def test_words_paragraphs_become_lists():
    bullets = write_word_item(1, "·", "Orders") + write_word_item(2, "o", "Paid") + write_word_item(1, "·", "Refunds")
    steps = write_word_item(1, "1.", "Ask") + write_word_item(1, "2.", "Wait")
    prose = rich_text.read_prose(f"<meta charset=utf-8>{bullets}<h2>Steps</h2>{steps}<img src='file:///C:/a.png'>")
    assert [line for line in prose.markdown.splitlines() if line] == [
        *("- Orders", "  - Paid", "- Refunds"),
        *("## Steps", "1. Ask", "2. Wait"),
    ]
    assert prose.remarks == ["The pictures were not pasted with the text. Copy and paste each one separately."]


def test_a_table_keeps_its_cells_and_their_signs():
    cells = "<td><p><b>402</b></p><td><p><code>A_B|C</code> &lt;id&gt; *</p><p>Ask</p>"
    rows, remarks = rich_text.read_rows(f"<p>Errors</p><table><tr>{cells}<tr><td><p>410</p><td></table>")
    assert rows == [["402", "A_B|C <id> *\nAsk"], ["410", ""]]
    assert remarks == ["Only the first table was pasted, without the text around it."]
