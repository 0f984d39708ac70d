"""One of two people at a real browser, who takes random steps and tells the model what they saw and typed."""

import itertools
from contextlib import suppress

from playwright.sync_api import Error

from registry.design.record.labels import format_choice
from registry.models import Comment
from tests.e2e.two_editors.model import Deletion, Input, Insertion, Paragraph

TEXTS = (
    "overview.purpose",
    "overview.project",
    "overview.impact_if_down",
    "topology.gateway",
    "topology.provider_store",
)
NUMBERS = ("contracts.0.policy.circuit_breaker.open_seconds", "contracts.0.policy.circuit_breaker.window_seconds")
CHOICES = {"action": ("fix_request", "escalate", "alert_and_stop"), "overview.criticality": ("low", "medium", "high")}
BLOCKS = {"overview.project": "overview", "topology.gateway": "topology"}
SUGGESTED = {
    "overview.project": ("", "overview.project"),
    "contracts[payments-api].errors[401].code": ("row-1", "code"),
}
"""The target at each pointer for which a reviewer has suggested a value."""
EYES = """
globalThis.readText = (value) => value.querySelector(".entry")?.value ?? value.dataset.text;
globalThis.readTarget = (value) => {
    const { address } = value.dataset;
    const tagField = address.startsWith("events.") ? "source" : address.includes(".errors.") && "notes";
    if (!tagField) return ["", address];
    const tag = value.closest("tr, .doc-block")?.querySelector(`[data-address$=".${tagField}"]`);
    return [(tag && readText(tag)) || "empty", address.split(".").at(-1)];
};
globalThis.listValues = () => [...document.querySelectorAll(".value:not([inert] *, .is-gone *, .stray-field *)")];
// What the person saw at the very moment of a click or a key.
addEventListener("pointerdown", ({ target }) => { globalThis.pressed = target.closest(".value") }, true);
addEventListener("paste", ({ target }) => {
    const row = target.closest("tr");
    const values = [row, row?.nextElementSibling].flatMap((row) => [...(row?.querySelectorAll(".value") ?? [])]);
    const shownValues = values.filter((value) => listValues().includes(value));
    globalThis.seenInRows = shownValues.map((value) => [readTarget(value), readText(value)]);
}, true);
addEventListener("keydown", ({ target }) => {
    globalThis.seenInItem = [...(target.closest("tr, .doc-block")?.querySelectorAll(".value") ?? [])].map(readText);
}, true);
addEventListener("submit", ({ target }) => {
    if (!target.action.includes("/proposals/")) return;
    globalThis.isLeaving = true;
    sessionStorage.seenAtSubmit = JSON.stringify(listValues().map((value) => [readTarget(value), value.dataset.text]));
}, true);
"""
OPEN_OFFER = """() => {
    const button = document.querySelector("[aria-label='Insert these values into Test environments']");
    if (!button) return null;
    globalThis.hasInserted = false;
    button.addEventListener("click", () => { globalThis.hasInserted = true });
    button.closest("details").open = true;
    button.focus();
    return [...button.form.querySelector("tbody").rows].map((row) => [...row.cells].map((cell) => cell.textContent));
}"""
IS_STAYING = """async () => {
    const { syncing } = await import("/static/js/document/syncing.js");
    const { writing } = await import("/static/js/document/writing.js");
    await syncing.running;
    await new Promise((resolve) => setTimeout(resolve));
    return globalThis.isLeaving && writing.isSending;
}"""
AIM = """async (target) => {
    const value = listValues().find((value) => String(readTarget(value)) === String(target));
    value?.scrollIntoView({ block: "center", inline: "center", behavior: "instant" });
    // A click would open its list, which a test can't choose from. The next key would then take the list's old choice.
    const select = value?.querySelector("select");
    if (select) return select.focus();
    // The menu of the value under the pointer only follows the scrolling with the next frame.
    await new Promise(requestAnimationFrame);
    const box = value?.getClientRects()[0];
    return box && [box.x + 3, box.y + box.height / 2];
}"""
READ_FIELD = """() => {
    const value = document.activeElement.matches(".entry") && document.activeElement.closest(".value");
    return value ? [readTarget(value), readText(value)] : null;
}"""


class Person:
    def __init__(self, name, page, draft, model, dice, numbers):
        self.draft = draft
        self.name, self.page, self.model, self.dice, self.numbers = name, page, model, dice, numbers
        self.keyboard, self.devtools = page.keyboard, page.context.new_cdp_session(page)
        self.undoable: Input | Deletion | Insertion | None = None
        self.last_typed = None

    def take_step(self):
        weights = {self.edit: 9, self.tab: 3, self.go_on: 3, self.add: 2, self.delete: 2, self.move: 2, self.undo: 3}
        weights |= {
            self.reload: 1,
            self.switch_line: 1,
            self.rest: 2,
            self.explain: 2,
            self.paste_table: 3,
            self.apply: 1,
            self.insert: 2,
        }
        [step] = self.dice.choices(list(weights), list(weights.values()))
        print(self.name, step.__name__)
        step()

    def list_targets(self):
        return [tuple(target) for target in self.page.evaluate("listValues().map(readTarget)")]

    def click(self, target):
        """Return whether the field of this target has the focus now. The page may have moved just before the click."""
        point = self.page.evaluate(AIM, target)
        if not point:
            return self.read_field()[0] == target
        self.page.mouse.click(*point)
        has_field = self.page.evaluate(
            "!pressed || (pressed !== document.activeElement && pressed.contains(document.activeElement))"
        )
        assert has_field, f"a click on {target} gave no field"
        return self.read_field()[0] == target

    def read_field(self):
        target, text = self.page.evaluate(READ_FIELD) or (("empty", ""), "")
        return tuple(target), text

    def edit(self):
        targets = [target for target in self.list_targets() if is_typed(target)]
        # Most steps meet in the first rows.
        weights = [4 if tag in ("row-1", "row-2") else 1 for tag, _ in targets]
        if self.click(self.dice.choices(targets, weights)[0]):
            self.enter()

    def tab(self):
        if is_typed(self.read_field()[0]):
            self.keyboard.press("Tab")
            self.model.steps["tab"] += 1
            self.enter()

    def go_on(self):
        """Continue typing at the end of the field that still has the focus."""
        target, seen = self.read_field()
        if self.undoable and is_typed(target) and target[1] in (*TEXTS, "code", "type") and self.is_at_end(target):
            addition = f"x{next(self.numbers)}"
            self.keyboard.type(addition)
            self.note("go on", target, seen, seen + addition)
            self.undoable = None

    def is_at_end(self, target):
        return self.last_typed == target and self.page.evaluate("globalThis.typedIn === document.activeElement")

    def enter(self):
        target, seen = self.read_field()
        if not is_typed(target):
            return
        name, number = target[1], next(self.numbers)
        is_same_stay = self.page.evaluate("globalThis.typedIn === document.activeElement")
        if name in CHOICES:
            text = self.dice.choice([choice for choice in CHOICES[name] if choice != seen])
            self.page.evaluate_handle("document.activeElement").select_option(text, force=True)
            self.note("choose", target, seen, text)
            # Both may choose the same, and the second choice is then no edit.
            self.undoable = None
            return
        text = str(number) if name in (*NUMBERS, "status") else f"{self.name}{number}"
        self.keyboard.press("Control+a")
        way = self.dice.choice(("type", "paste", "compose"))
        if way == "paste":
            self.page.evaluate("text => navigator.clipboard.writeText(text)", text)
            self.keyboard.press("Control+v")
        elif way == "compose":
            self.devtools.send("Input.imeSetComposition", {"text": "にほん", "selectionStart": 3, "selectionEnd": 3})
            self.page.wait_for_timeout(self.dice.choice((0, 200)))
            self.devtools.send("Input.insertText", {"text": text})
        else:
            self.keyboard.type(text)
        self.note("rename" if name in ("name", "status") else way, target, seen, text)
        if is_same_stay:
            self.undoable = None

    def note(self, way, target, seen, text):
        print("   ", way, target, seen, "->", text)
        assert self.page.evaluate("(globalThis.typedIn = document.activeElement).value") == text
        self.undoable, self.last_typed = Input(self.name, target, seen, text), target
        self.model.inputs.append(self.undoable)
        self.model.steps[way] += 1

    def add(self):
        if self.click(("empty", "notes")):
            tag = f"row-{next(self.numbers)}"
            self.keyboard.insert_text(tag)
            self.note("add", (tag, "notes"), "", tag)
            self.undoable = None
            self.keyboard.press("Shift+Tab")
            self.enter()

    def explain(self):
        """Write a paragraph, and leave it with a click on a value, whose field has to stay open."""
        address = self.dice.choice(list(BLOCKS))
        if not self.click(("", address)):
            return
        self.keyboard.press("Alt+p")
        paragraph = Paragraph(self.name, BLOCKS[address], f"why{next(self.numbers)}")
        self.keyboard.type(paragraph.text)
        self.model.paragraphs.append(paragraph)
        self.model.steps["explain"] += 1
        self.undoable = self.last_typed = None
        target = ("", self.dice.choice(TEXTS))
        has_field = self.click(target)
        if self.page.evaluate("document.activeElement.matches('.new-paragraph *')"):
            self.keyboard.press("Escape")
        self.page.wait_for_selector(".new-paragraph", state="detached")
        if has_field:
            assert self.read_field()[0] == target, "the paragraph has closed the next field"
            self.enter()

    def paste_table(self):
        """Paste the first two columns over a row, and over the next one that the page shows."""
        tags = [tag for tag, name in self.list_targets() if name == "status" and tag != "empty"]
        if not self.click((self.dice.choice(tags), "status")):
            return
        has_next_row = self.page.evaluate("document.activeElement.closest('tr').nextElementSibling.className === ''")
        rows = [(str(next(self.numbers)), f"{self.name}{next(self.numbers)}") for _ in range(1 + has_next_row)]
        self.page.evaluate("text => navigator.clipboard.writeText(text)", "\n".join(map("\t".join, rows)))
        self.keyboard.press("Control+v")
        seen_cells = [
            (tuple(target), seen)
            for target, seen in self.page.evaluate("seenInRows")
            if target[1] in ("status", "code")
        ]
        for (target, seen), text in zip(seen_cells, itertools.chain(*rows), strict=False):
            print("    paste table", target, seen, "->", text)
            self.model.inputs.append(Input(self.name, target, seen, text, is_shown_late=True))
        # Without an answer from the registry, or after a further key, the paste waits among the decisions.
        self.page.wait_for_selector("body:not([data-busy])")
        self.keyboard.press("Shift")
        if self.page.locator(".paste-dialog").count():
            self.keyboard.press("Enter")
        self.model.steps["paste table"] += 1
        self.undoable = self.last_typed = None

    def insert(self):
        rows = self.page.evaluate(OPEN_OFFER)
        if not rows:
            return
        self.keyboard.press("Enter")
        self.undoable = self.last_typed = None
        # A colleague's rows may have taken the button's place just before the key.
        if self.page.evaluate("globalThis.hasInserted"):
            self.undoable = Insertion(self.name, rows)
            self.model.insertions.append(self.undoable)
            self.model.steps["insert"] += 1

    def apply(self):
        """Apply a random suggestion. If that fails, the suggestion stays on the page, so the model needn't track it."""
        suggestions = Comment.objects.filter(outcome="", thread__revision=self.draft).select_related("thread")
        if not suggestions:
            return
        suggestion = self.dice.choice(list(suggestions.order_by("pk")))
        target, button = SUGGESTED[suggestion.thread.path], f"#thread-{suggestion.thread_id} .is-main:text-is('Apply')"
        if not self.page.locator(button).is_visible() or target not in self.list_targets():
            return
        self.undoable = self.last_typed = None
        self.page.locator(button).focus()
        self.keyboard.press("Enter")
        # The page saves what was typed, and then loads anew. It stays if the line is too bad for that.
        stays = False
        with suppress(Error):
            stays = self.page.evaluate(IS_STAYING)
        if not stays:
            self.page.wait_for_function(
                "() => !globalThis.isLeaving && globalThis.htmx && document.readyState === 'complete'"
            )
        suggestion.refresh_from_db()
        if suggestion.outcome:
            seen_pairs = self.page.evaluate("JSON.parse(sessionStorage.seenAtSubmit)")
            seen = {tuple(key): text for key, text in seen_pairs}
            print("    apply", target, seen.get(target), "->", suggestion.proposal)
            self.model.inputs.append(Input(self.name, target, seen.get(target, ""), suggestion.proposal))
            self.model.steps["apply"] += 1

    def click_item(self, is_allowed):
        targets = [(tag, name) for tag, name in self.list_targets() if name in ("code", "type") and tag != "empty"]
        targets = [target for target in targets if is_allowed(target[0])]
        self.last_typed = None
        if targets and self.click(target := self.dice.choice(targets)):
            print("   ", target[0])
            return target[0]
        return None

    def delete(self):
        """Delete an item. The two people never choose the same one, so that each deletion is a real edit.

        One row is never deleted, so that the column of tags stays visible.
        """
        if tag := self.click_item(lambda tag: tag != "row-4" and int(tag[-1]) % 2 == (self.name == "ann")):
            self.keyboard.press("Alt+Shift+Backspace")
            self.undoable = Deletion(self.name, tag, self.page.evaluate("seenInItem"))
            self.model.deletions.append(self.undoable)
            self.model.steps["delete"] += 1

    def move(self):
        if tag := self.click_item(bool):
            self.keyboard.press(self.dice.choice(("Alt+ArrowUp", "Alt+ArrowDown")))
            self.model.moved_tags.add(tag)
            self.model.steps["move"] += 1
            self.undoable = None

    def undo(self):
        if self.undoable:
            print("   ", self.undoable)
            self.keyboard.press("Escape")
            self.keyboard.press("Control+z")
            self.undoable.is_undone = True
            self.model.steps["undo"] += 1
            self.undoable = None

    def reload(self):
        # A person presses a key for it. Without one, the browser logs that it may not ask before leaving.
        self.keyboard.press("F5")
        self.page.reload()
        self.model.steps["reload"] += 1

    def switch_line(self):
        self.page.evaluate("sessionStorage.line = sessionStorage.line === 'down' ? 'bad' : 'down'")
        self.model.steps["line"] += 1

    def rest(self):
        self.page.wait_for_timeout(self.dice.choice((100, 400, 1700)))

    def finish(self):
        """Restore the connection and leave the field. Return the unsaved texts that the page asks about."""
        self.page.evaluate(
            "sessionStorage.line = 'good'; document.activeElement.blur(); dispatchEvent(new Event('online'))"
        )
        self.page.wait_for_selector(
            "body:not([data-busy]) #save-state:is([data-state=saved], [data-state=unsaved])", state="attached"
        )
        waiting = (
            self.page.locator(".decision > p > a, .decision > p + .waiting-text").filter(visible=True).all_inner_texts()
        )
        assert ("Not everything" in self.page.locator("#save-state").inner_text()) == bool(waiting)
        choices = {format_choice(choice): choice for names in CHOICES.values() for choice in names}
        # The cells of a pasted table wait together.
        return [choices.get(text, text) for text in waiting] + " ".join(waiting).split()


def is_typed(target):
    tag, name = target
    return tag != "empty" and name in (*TEXTS, *NUMBERS, *CHOICES, "status", "code", "name", "type")
