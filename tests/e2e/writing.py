"""Writes in the document as a person does, and counts the inputs."""

from playwright.sync_api import Page, expect


def use_link(link):
    """A block's links appear when the pointer is on its handle."""
    for handle in link.locator("xpath=parent::*[contains(@class, 'block-links')]").all():
        # Scrolling to the link can move the handle away from the pointer.
        handle.evaluate("handle => handle.scrollIntoView({block: 'center', behavior: 'instant'})")
        handle.hover(position={"x": 12, "y": 12})
    link.click()


class Author:
    def __init__(self, page: Page):
        self.page = page
        self.input_count = 0

    def wait(self):
        # Until its modules have run, a page behaves as it does without JavaScript.
        self.page.wait_for_load_state("domcontentloaded")
        expect(self.page.locator("body")).not_to_have_attribute("data-busy", "")

    def find_block(self, address):
        """Return the innermost block around an address."""
        while not self.page.locator(f'[id="block-{address}"]').count():
            address, dot, _ = address.rpartition(".")
            assert dot, "no such block"
        return self.page.locator(f'[id="block-{address}"]')

    def open(self, address):
        """Click a value, or *Edit all fields* and *More fields* if the document doesn't show it. Return its control."""
        self.wait()
        value = self.page.locator(f'[data-place][data-address="{address}"]')
        control = self.page.locator(f'[id="field-{address}"]')
        if not value.count():
            self.save()
        block = self.find_block(address)
        if not value.count():
            use_link(block.locator(".block-body [data-edits]"))
            self.wait()
        for fold in self.page.locator("details:not(.block-add)", has=value).all():
            if fold.get_attribute("open") is None:
                fold.locator("> summary").click(position={"x": 6, "y": 12})
        if not control.count():
            # A value that wraps doesn't begin at the left edge of its box.
            indent = value.evaluate("value => value.getClientRects()[0].left - value.getBoundingClientRect().left")
            value.click(position={"x": indent + 2, "y": 8})
        if not control.is_visible():
            block.locator(".block-add > summary").click()
        return control

    def open_prose(self, address):
        """Open a note's text from the keyboard, and return its editor."""
        self.wait()
        value = self.page.locator(f'[data-place][data-address="{address}"]')
        value.press("Enter")
        expect(value.locator(".ProseMirror")).to_be_focused()
        return value.locator(".ProseMirror")

    def write(self, address, text):
        control = self.open(address)
        self.input_count += 1
        control.focus()
        if control.evaluate("control => Boolean(control.options)"):
            control.select_option(text)
        elif control.get_attribute("data-language"):
            expect(control.locator("+ .cm-focused")).to_be_visible()
            self.page.keyboard.press("Control+a")
            self.page.keyboard.insert_text(text)
        else:
            control.fill(text)

    def fill(self, address, /, **texts):
        for name, text in texts.items():
            self.write(f"{address}.{name}", text)

    def add(self, address, text):
        """Use the line below a list of blocks."""
        self.wait()
        self.input_count += 1
        line = self.page.locator(f'[id="line-{address}"]')
        line.fill(text)
        line.press("Enter")
        self.wait()

    def insert_usual(self, *addresses):
        for address in addresses:
            self.save()
            self.input_count += 1
            offer = self.find_block(address).locator(".offer")
            offer.locator("summary").click()
            offer.get_by_role("button", name="Insert these values").click()
            self.wait()

    def press(self, name):
        self.page.get_by_role("button", name=name, exact=True).click()
        self.wait()

    def save(self):
        self.page.keyboard.press("Control+s")
        self.wait()

    def finish(self):
        self.page.keyboard.press("Escape")
        self.wait()
        if self.page.locator(".block-form").count():
            self.press("Done")
        expect(self.page.locator("[data-place] .entry")).to_have_count(0)


def paste(page, text, html=""):
    """Paste through the browser's real clipboard."""
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    page.evaluate(
        """contents => navigator.clipboard.write([new ClipboardItem(Object.fromEntries(
            contents.filter(([, text]) => text).map(([type, text]) => [type, new Blob([text], {type})])))])""",
        [["text/plain", text], ["text/html", html]],
    )
    page.keyboard.press("Control+v")
    Author(page).wait()
