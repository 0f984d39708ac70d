// The document for every reader: redraws it in place, unfolds items of long lists, and links to values.

import { isTyping } from "../typing.js";
import { morph } from "./morph.js";

export const documentPage = {
  root: document.getElementById("document-page"),
  unfolded: new Set(new URLSearchParams(location.search).getAll("show")),
  pressCount: 0,

  get url() {
    const url = new URL(this.root.dataset.url, location.href);
    if (this.root.dataset.revision) url.searchParams.set("revision", this.root.dataset.revision);
    for (const pointer of this.unfolded) url.searchParams.append("show", pointer);
    return url;
  },

  get seenEdits() {
    const [state, , editCount] = this.root.dataset.state.split(" ");
    return state === "draft" ? Number(editCount) : 0;
  },

  // Only the last items stay unfolded, because an address has a limited length.
  keepUnfolded(pointer) {
    if (!/^(contracts|events)[[.]/.test(pointer)) return;
    this.unfolded.delete(pointer);
    this.unfolded = new Set([...this.unfolded, pointer].slice(-20));
  },

  // Returns whether the page could be fetched.
  async redraw() {
    try {
      const response = await fetch(this.url, { redirect: "manual", signal: AbortSignal.timeout(20000) });
      return response.ok && this.apply(await response.text());
    } catch {
      return false;
    }
  },

  apply(html) {
    const fresh = new DOMParser().parseFromString(html, "text/html").getElementById(this.root.id);
    if (!fresh) return false;
    this.holdStill(() => this.replace(fresh));
    return true;
  },

  replace(fresh) {
    this.morph(this.root, fresh);
  },

  parse(html) {
    return document.createRange().createContextualFragment(html).firstElementChild;
  },

  // A half-written comment or paragraph outlives its block.
  morph(element, fresh) {
    const commentForms = [...element.querySelectorAll(".comment-form, .new-paragraph")];
    morph(element, fresh);
    document.getElementById("general-comments").append(...commentForms.filter((form) => !form.isConnected));
    htmx.process(element);
    document.dispatchEvent(new Event("document:drawn"));
  },

  // Nothing is drawn during a click, which would then hit something else, or while a letter is being composed.
  async waitForRest() {
    while (this.isPressed || this.isComposing) await new Promise((resolve) => setTimeout(resolve, 20));
  },

  openFoldsAround(element) {
    for (let inner = element; inner.parentElement; inner = inner.parentElement) {
      if (inner.parentElement.matches("details") && !inner.matches("summary")) inner.parentElement.open = true;
    }
  },

  // Keeps the element with the focus at its place in the window while things above it change their size.
  holdStill(change) {
    const anchor = document.activeElement;
    const { top } = anchor.getBoundingClientRect();
    change();
    if (anchor.closest(".doc-block") && anchor.isConnected && top > 0 && top < innerHeight) this.moveTo(anchor, top);
  },

  moveTo(element, top) {
    scrollBy({ top: element.getBoundingClientRect().top - top, behavior: "instant" });
  },

  async toggleOperations(button) {
    const contract = button.closest(".contract");
    const opens = button.toggleAttribute("data-has-opened");
    button.textContent = opens ? "Close all" : "Open all";
    if (opens && contract.querySelector(".folded-line")) {
      this.keepUnfolded(`${contract.id.replace("all-of-", "")}.operations`);
      await this.redraw();
    }
    for (const fold of contract.querySelectorAll(".operation-fold")) fold.open = opens;
  },

  async reveal(id) {
    const contractLine = document.querySelector(`.folded-line#${/^contract-\d+/.exec(id)?.[0]}`);
    const target = document.getElementById(id) ?? contractLine;
    if (target) this.openFoldsAround(target);
    target?.querySelector(":scope > .operation-fold")?.setAttribute("open", "");
    const isFolded = target ? target.matches(".folded-line") : id.includes("[");
    if (!isFolded) return;
    this.keepUnfolded(target?.closest(".doc-block").dataset.pointer ?? decodeURIComponent(id));
    await this.redraw();
    const unfoldedTarget = document.getElementById(id);
    if (!unfoldedTarget || isTyping(document.activeElement)) return;
    if (contractLine && contractLine.id !== id && !contractLine.isConnected) await this.reveal(id);
    this.openFoldsAround(unfoldedTarget);
    unfoldedTarget.tabIndex = -1;
    unfoldedTarget.focus();
  },
};

addEventListener(
  "pointerdown",
  ({ target, button }) => {
    // A list of choices or a menu swallows the end of its click.
    documentPage.isPressed = button === 0 && !target.closest("select");
    documentPage.pressCount += 1;
  },
  true,
);
for (const type of ["pointerup", "pointercancel", "keydown", "contextmenu"]) {
  // The click comes after these.
  addEventListener(
    type,
    () => {
      const { pressCount } = documentPage;
      setTimeout(() => {
        if (pressCount === documentPage.pressCount) documentPage.isPressed = false;
      });
    },
    true,
  );
}
for (const type of ["compositionstart", "compositionend", "focusout"]) {
  addEventListener(
    type,
    () => {
      documentPage.isComposing = type === "compositionstart";
    },
    true,
  );
}

// By then, an author's page has its own way of drawing, which spares the fields.
document.addEventListener("DOMContentLoaded", () => documentPage.reveal(location.hash.slice(1)));
addEventListener("hashchange", () => documentPage.reveal(location.hash.slice(1)));

document.addEventListener("click", (event) => {
  const line = event.target.closest("[data-unfolds]");
  if (line) {
    event.preventDefault();
    documentPage.reveal(line.parentElement.id);
  }
  if (event.target.matches("[data-opens-all]")) documentPage.toggleOperations(event.target);
  const fold = event.target.closest("[data-shows]");
  if (fold) {
    event.preventDefault();
    documentPage.unfolded.add(fold.dataset.shows);
    documentPage.redraw();
  }
  // After a click on a value, the address in the browser is the link to it.
  const value = event.target.closest(".value[id]:not(.is-new)");
  if (value && !event.target.closest("a, summary")) history.replaceState(null, "", `#${value.id}`);
});

// Paper has no folds. Printing doesn't wait for a promise, so this request blocks.
addEventListener("beforeprint", () => {
  if (!document.querySelector(".folded-line") && !documentPage.isPartlyOld) return;
  documentPage.unfolded.add("all");
  const request = new XMLHttpRequest();
  request.open("GET", documentPage.url, false);
  request.send();
  documentPage.apply(request.responseText);
});
