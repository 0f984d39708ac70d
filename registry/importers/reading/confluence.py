"""Rewrites the elements of Confluence as ordinary HTML: those of its storage format, and those of exported pages."""

import re
from html import escape
from urllib.parse import quote

from bs4 import BeautifulSoup, Tag
from bs4.element import PageElement, PreformattedString

EMOTICONS = {"tick": "✓", "cross": "✗", "warning": "⚠", "question": "?", "thumbs-up": "👍", "thumbs-down": "👎"}
PANEL_LABELS = {"info": "Info", "information": "Info", "note": "Note", "tip": "Tip", "warning": "Warning"}
CONTAINERS = ("panel", "expand", "details", "excerpt", "section", "column", "toc-zone", *PANEL_LABELS)
NAVIGATION = ("toc", "anchor")
TARGET_NAMES = ("ri:content-title", "ri:filename", "ri:value", "ri:parameter", "ri:space-key", "ri:content-id")
WRAPPERS = {
    "ac:task-list": '<ul class="inline-task-list">{}</ul>',
    "ac:layout": "<div>{}</div>",
    "ac:layout-section": "<div>{}</div>",
    "ac:layout-cell": "<div>{}</div>",
    "ac:adf-content": "<div>{}</div>",
}
_CDATA = re.compile(r"<!\[CDATA\[(.*?)(?:\]\]>|\Z)", re.DOTALL)
_PANEL_CLASS = "confluence-information-macro"


def convert_storage(markup: str) -> tuple[str, list[str]]:
    """Return HTML, and a sentence for each loss."""
    # It isn't XML on its own: it has no root, declares no namespaces, and uses the entities of HTML.
    page = BeautifulSoup("<div>" + _CDATA.sub(lambda match: escape(match[1]), markup), "html.parser")
    writer = _StorageWriter()
    return writer.write_children(page), writer.losses


def simplify_export(page: BeautifulSoup) -> None:
    """Write out what an exported page only shows by icons and colours."""
    for element in page.find_all(class_=["emoticon", "status-macro", _PANEL_CLASS, f"{_PANEL_CLASS}-icon"]):
        classes = element.get_attribute_list("class")
        if "status-macro" in classes:
            if isinstance(element.next_sibling, Tag):
                element.append(" ")
        elif "emoticon" in classes:
            if name := _get(element, "data-emoticon-name"):
                element.replace_with(_format_emoticon(name, _get(element, "data-emoji-fallback")))
        elif _PANEL_CLASS in classes:
            for kind, label in PANEL_LABELS.items():
                if f"{_PANEL_CLASS}-{kind}" in classes:
                    element.insert(0, page.new_tag("p", string=label))
        else:
            element.extract()


def _format_emoticon(name: str, fallback: str) -> str:
    return EMOTICONS.get(name) or fallback or f":{name}:"


def _get(element: Tag | None, *attributes: str) -> str:
    """Return the first of these attributes that the element has."""
    if element is None:
        return ""
    return str(next(filter(None, map(element.get, attributes)), ""))


def _find_child(element: Tag, *names: str) -> Tag | None:
    return next((child for child in element.find_all(recursive=False) if child.name in names), None)


def _find_target(element: Tag) -> Tag | None:
    return element.find(re.compile("^ri:"), recursive=False)


def _read_parameters(macro: Tag) -> dict[str, str]:
    parameters = {}
    for parameter in macro.find_all(["ac:parameter", "ac:default-parameter", "ac:adf-attribute"], recursive=False):
        target_name = _get(parameter.find(re.compile("^ri:")), *TARGET_NAMES)
        parameters[_get(parameter, "ac:name", "key")] = target_name or parameter.text.strip()
    return parameters


class _StorageWriter:
    def __init__(self) -> None:
        self.losses: list[str] = []

    def note_loss(self, sentence: str, quotation: str) -> None:
        quotation = " ".join(quotation.split())[:300]
        self.losses.append(f"{sentence}: “{quotation}”" if quotation else f"{sentence}.")

    def write_children(self, parent: Tag | None) -> str:
        return "".join(map(self.write, parent.children)) if parent else ""

    def write(self, node: PageElement) -> str:
        if not isinstance(node, Tag):
            return "" if isinstance(node, PreformattedString) else escape(str(node))
        writers = {
            "ac:structured-macro": self.write_macro,
            "ac:macro": self.write_macro,
            "ac:task": self.write_task,
            "ac:link": self.write_link,
            "ac:image": self.write_picture,
            "ac:adf-extension": self.write_extension,
            "ac:adf-node": self.write_editor_node,
        }
        return writers.get(node.name, self.write_element)(node)

    def write_element(self, element: Tag) -> str:
        if element.name == "ac:emoticon":
            return escape(_format_emoticon(_get(element, "ac:name"), _get(element, "ac:emoji-fallback")))
        if element.name == "ac:placeholder":
            self.note_loss("The prompt of an empty field is not imported", element.text)
            return ""
        if element.name in ("style", "script") or element.is_empty_element:
            return str(element)
        content = self.write_children(element)
        if element.name == "time":
            return content or escape(_get(element, "datetime"))
        if element.name in WRAPPERS:
            return WRAPPERS[element.name].format(content)
        if element.name == "ac:inline-comment-marker":
            self.note_loss("The comment on this text is not in the file", element.text)
            return content
        if element.name.startswith(("ac:", "ri:", "at:")):
            self.note_loss(f"Only the text of <{element.name[:100]}> is imported", _get(element, *element.attrs))
            return f" {content} "
        attributes = (
            f'{escape(name)}="{escape(" ".join(element.get_attribute_list(name)))}"' for name in element.attrs
        )
        return f"<{element.name} {' '.join(attributes)}>{content}</{element.name}>"

    def write_task(self, task: Tag) -> str:
        status = _find_child(task, "ac:task-status")
        state = "checked" if status and status.text.strip() == "complete" else ""
        body = self.write_children(_find_child(task, "ac:task-body"))
        subtasks = "".join(map(self.write, task.find_all("ac:task-list", recursive=False)))
        return f'<li class="{state}">{body}{subtasks}</li>'

    def write_macro(self, macro: Tag) -> str:
        name, parameters = _get(macro, "ac:name")[:100], _read_parameters(macro)
        if name in NAVIGATION:
            return ""
        if name == "status":
            status = parameters.get("title") or parameters.get("colour") or "Grey"
            return f'<span class="status-macro">{escape(status)}</span>'
        if name == "jira" and parameters.get("key"):
            self.note_loss("Only the key of a Jira issue is in the file", parameters["key"])
            return escape(parameters["key"])
        body = self.write_children(_find_child(macro, "ac:rich-text-body"))
        if code := _find_child(macro, "ac:plain-text-body"):
            language = "mermaid" if "mermaid" in name else parameters.get("language", "")
            body += f'<pre class="language-{escape(language)}">{escape(code.text)}</pre>'
        if name not in (*CONTAINERS, "code", "noformat"):
            settings = ", ".join(f"{key} {setting[:100]}" for key, setting in parameters.items())
            if not body:
                self.note_loss(f"The macro {name} is not imported", settings)
                return " "
            self.note_loss(f"Only the text of the macro {name} is imported", settings)
        captions = filter(None, (PANEL_LABELS.get(name), parameters.get("title")))
        return "".join(f"<p>{escape(caption)}</p>" for caption in captions) + f"<div>{body}</div>"

    def write_link(self, link: Tag) -> str:
        target = _find_target(link)
        label = self.write_children(_find_child(link, "ac:link-body", "ac:plain-text-link-body"))
        if target is None:
            return label or escape(_get(link, "ac:anchor"))
        if target.name == "ri:user":
            username = _get(target, "ri:username")
            if not (label or username):
                self.note_loss(
                    "A mentioned person has no name in the file", _get(target, "ri:account-id", "ri:userkey")
                )
            return label or escape(f"@{username or 'unknown'}")
        name = _get(target, *TARGET_NAMES)
        if address := self.locate(target):
            return f'<a href="{escape(address)}">{label or escape(name)}</a>'
        self.note_loss("A link within Confluence has no URL in the file", name)
        return label or escape(name)

    def write_picture(self, picture: Tag) -> str:
        address = self.locate(_find_target(picture))
        description = _get(picture, "ac:alt", "ac:title")
        caption = self.write_children(_find_child(picture, "ac:caption"))
        return f'<img src="{escape(address)}" alt="{escape(description)}">{caption}'

    def locate(self, target: Tag | None) -> str:
        if filename := _get(target, "ri:filename"):
            self.note_loss("An attachment is only imported if you choose it together with the page", filename)
            return quote(filename)
        return _get(target, "ri:value")

    def write_extension(self, extension: Tag) -> str:
        """The cloud editor stores decisions and some panels twice: as its own nodes, and as HTML."""
        nodes = extension.find_all("ac:adf-node", recursive=False)
        return "".join(map(self.write, nodes)) or self.write_children(_find_child(extension, "ac:adf-fallback"))

    def write_editor_node(self, node: Tag) -> str:
        kind, settings = _get(node, "type"), _read_parameters(node)
        content = "".join(map(self.write, node.find_all(["ac:adf-node", "ac:adf-content"], recursive=False)))
        if kind not in ("panel", "decision-list", "decision-item"):
            self.note_loss("Only the text of an extension is imported", settings.get("extension-title") or kind)
        if label := settings.get("panel-type") or settings.get("state"):
            return f"<p>{escape(label.capitalize())}</p>{content}"
        return content
