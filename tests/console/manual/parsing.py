"""Reads a page of the manual."""

from html.parser import HTMLParser


class Document(HTMLParser):
    """The IDs of a page, and the targets of its links and pictures."""

    def __init__(self, html):
        super().__init__()
        self.ids, self.targets, self.inline_styles = [], [], []
        self.feed(html)

    def handle_starttag(self, tag, attrs):
        attributes = dict(attrs)
        if "id" in attributes:
            self.ids.append(attributes["id"])
        if "style" in attributes:
            self.inline_styles.append(tag)
        if tag in ("a", "img"):
            self.targets.append(attributes.get("href") or attributes["src"])
