// Click a value and type: turns clicks, typing and buttons into edits.

import { unsentText } from "../unsent-text.js";
import { caret } from "./caret.js";
import { controls } from "./controls.js";
import { decisions } from "./decisions.js";
import { editQueue } from "./edit-queue.js";
import { fields } from "./fields.js";
import { paragraphs } from "./paragraphs.js";
import { pastes } from "./pastes.js";
import { prose } from "./prose.js";
import { documentPage } from "./reading.js";
import { remark } from "./remarks.js";
import { rows } from "./rows.js";
import { syncing } from "./syncing.js";

export const writing = {
  PAUSE_MS: 1500,
  CHOICE_PAUSE_MS: 400,
  POLL_MS: 8000,
  VERBS: {
    delete: "Delete",
    paste: "Paste into",
    add: "Add to",
    explain: "A paragraph on",
    insert: "Insert into",
    tick: "Tick the alerts of",
    metric: "Add to",
    copy: "Duplicate",
    up: "Move",
    down: "Move",
  },
  // Counts clicks and keys. An answer only moves the focus if there was none since it was asked for.
  inputCount: 0,

  findBlock(place) {
    const blocks = [...documentPage.root.querySelectorAll("[data-block]")];
    const outerBlocks = blocks.filter(({ dataset }) => `${place}.`.startsWith(`${dataset.block}.`));
    return outerBlocks.sort((one, other) => other.dataset.block.length - one.dataset.block.length)[0];
  },

  // Returns the value at a place, or else the first within it.
  findValue(place) {
    const selector = `[data-place="${place}"], [data-place^="${place}."]`;
    return (this.findBlock(place) ?? documentPage.root).querySelector(selector);
  },

  goTo(value) {
    const entry = fields.focus(value);
    value.scrollIntoView({ block: "nearest", behavior: "instant" });
    return entry;
  },

  // Shows all fields of a block, and then calls `arrive` with it unless the author has gone on meanwhile.
  async openForm(place, arrive) {
    const { inputCount } = this;
    if (syncing.form) syncing.wishes.add(syncing.form);
    syncing.form = place;
    documentPage.keepUnfolded(place);
    await syncing.ask(place);
    const block = documentPage.root.querySelector(`.is-open[data-block="${place}"]`);
    if (block && inputCount === this.inputCount) arrive(block);
  },

  // Takes over the form that came with the page, in which the author may have typed before this script ran.
  adoptForm(block) {
    syncing.form = block.dataset.block;
    history.replaceState(null, "", documentPage.root.dataset.url);
    const { activeElement } = document;
    const changedEntries = controls.listChanged(block);
    activeElement.blur();
    for (const entry of changedEntries) entry.dispatchEvent(new Event("input", { bubbles: true }));
    fields.tidy();
    const value = block.querySelector("[data-place]:has([autofocus])");
    if (changedEntries.length) activeElement.focus();
    else if (value) fields.focus(value).scrollIntoView({ block: "center", behavior: "instant" });
  },

  closeForm() {
    const block = documentPage.root.querySelector(".is-open");
    block.tabIndex = -1;
    block.focus({ preventScroll: true });
    syncing.form = "";
    syncing.ask(block.dataset.block);
  },

  // Goes to a value. One that the document doesn't show is among all fields of its block.
  edit(place, { opensForm = false } = {}) {
    const value = this.findValue(place);
    const block = this.findBlock(place);
    if (value) this.goTo(value);
    else if (block) fields.leave(block);
    if (!block || (value && !opensForm)) return;
    this.openForm(block.dataset.block, (openBlock) => {
      const target = this.findValue(place);
      if (!target) openBlock.querySelector("[type=file], summary")?.focus();
      else if (!value) this.goTo(target);
    });
  },

  act(verb, place = "", text = "") {
    const title = rows.find(place)?.dataset.title ?? this.findBlock(place)?.dataset.title ?? "The draft";
    const label = `${this.VERBS[verb] ?? ""} ${title}`.trim();
    if (verb === "delete") {
      for (const edit of editQueue.waiting) if (edit.typed?.place.startsWith(`${place}.`)) editQueue.remove(edit);
    }
    // These replace text, which no answer may do to the field with the focus.
    if (fields.focused && !["up", "down", "copy", "delete", "explain"].includes(verb)) fields.leave(fields.focused);
    if (fields.focused) fields.focused.field.turn = null;
    const facts = {
      seen_edits: fields.hasOlderText(verb === "paste" ? rows.activeList : place) ? 0 : documentPage.seenEdits,
      follows: unsentText.inTab.read("last-edit"),
      inputCount: this.inputCount,
    };
    editQueue.add({ verb, place, text: text.toWellFormed(), label, ...facts });
    remark("");
    // Whoever types ahead for the new item would press its button again with each space.
    const button = document.activeElement.closest("button");
    if (button && (verb === "add" || verb === "copy")) fields.leave(button.form);
    return syncing.send();
  },

  deleteItem(place) {
    const nextValue = rows.find(place)?.nextElementSibling?.querySelector("[data-place]");
    if (nextValue && fields.focused) this.goTo(nextValue);
    else if (nextValue) fields.leave(nextValue);
    else document.getElementById("document").focus({ preventScroll: true });
    if (`${syncing.form}.`.startsWith(`${place}.`)) syncing.form = "";
    this.act("delete", place);
  },

  writeHelp(value) {
    if (value.querySelector("[data-prose]")) return "";
    const { help = "", takesAnswer, choices } = controls.describe(value);
    if (!takesAnswer || choices || value.dataset.text) return help;
    return `${help}\nNo value? Type “none”, “not known” or “the other party decides”.`.trim();
  },

  followOutcome(edit, { remarks, focus, opens, refusal }) {
    if (remarks.length) remark(remarks.join(" "));
    if (refusal && edit.verb === "add") this.returnLine(edit, refusal);
    if (opens) documentPage.keepUnfolded(focus);
    if (!focus || edit.isAdopted || edit.inputCount !== this.inputCount) return;
    const block = this.findBlock(focus);
    const blank = opens && block?.querySelector(".is-blank[data-place], [data-place$='.text']");
    const value =
      blank ||
      (edit.verb === "paste" && !edit.place.includes(".~new.") && fields.find(edit.place)) ||
      this.findValue(focus);
    if (edit.verb !== "undo" && edit.verb !== "redo") {
      // Whoever goes on typing must not overwrite the name that they have just given.
      if (value && opens && !blank && edit.verb === "add") fields.leave(value);
      else if (value) this.goTo(value);
      // These have nothing to show until one of their other fields is filled in.
      if (opens && focus.includes(".policy.")) this.edit(focus, { opensForm: true });
      return;
    }
    const target = value ?? block;
    if (!target) return;
    documentPage.openFoldsAround(target);
    target.scrollIntoView({ block: "nearest" });
    if (!document.activeElement.matches("button")) fields.leave(target);
    this.restoredPlace = focus;
  },

  // A line that couldn't be read goes back to where it was typed, unless the next one is there.
  returnLine(edit, message) {
    const line = this.findBlock(edit.place)?.querySelector(`.add-line[data-about="${edit.place}"] .entry`);
    if (!line || line.value) return;
    line.value = edit.text;
    line.dispatchEvent(new Event("input", { bubbles: true }));
    documentPage.openFoldsAround(line);
    line.form.querySelector(".problem").textContent = message;
    editQueue.remove(edit);
  },

  runCommand(form, button) {
    const typed = new FormData(form, button);
    if (form.querySelector("details")) fields.leave(form);
    form.reset();
    form.querySelector("details")?.removeAttribute("open");
    form.querySelector(".problem")?.replaceChildren();
    const text = ["chapter", "title", "text"].flatMap((name) => typed.getAll(name)).join("\n");
    this.act(form.dataset.command, typed.get("at") ?? "", text);
    if (form.matches(".new-paragraph")) paragraphs.close(form);
  },

  pressButton(form, button) {
    const [verb, place] = button.value.split(":");
    const pasteBox = verb === "paste" && form.elements[`pasted.${place}`];
    if ("closesForm" in button.dataset) this.closeForm();
    if (verb === "done") this.closeForm();
    else if (verb === "delete") this.deleteItem(place);
    else this.act(verb, place, pasteBox ? pasteBox.value : "");
    if (pasteBox) pasteBox.value = "";
  },

  goToNext(selector) {
    const places = [...document.querySelectorAll(`.document ${selector}`)];
    const index = places.findIndex((place) => place.contains(this.lastTarget));
    const nextBelow = places.find((place) => place.getBoundingClientRect().top > innerHeight / 2 + 16);
    const next = index < 0 ? nextBelow : places[index + 1];
    const target = (this.lastSelector === selector && next) || places[0];
    Object.assign(this, { lastSelector: selector, lastTarget: target });
    documentPage.openFoldsAround(target);
    target.scrollIntoView({ block: "center", behavior: "instant" });
    const blank = target.matches(".is-about-blanks") && target.closest(".doc-block").querySelector(".value.is-needed");
    if (blank) fields.focus(blank);
    else target.focus({ preventScroll: true });
  },

  // A finding in source code names its line and column.
  goToPosition(link) {
    const [line, column] = link.dataset.at.split(":").map(Number);
    const value = fields.find(link.closest("[data-subject]").dataset.subject);
    if (!value) return;
    const code = this.goTo(value);
    const start = code.value.split("\n", line - 1).reduce((length, text) => length + text.length + 1, column - 1);
    code.setSelectionRange(start, start + /^\w+|^.?/.exec(code.value.slice(start))[0].length);
  },

  get isSending() {
    return editQueue.edits.length > editQueue.waiting.length;
  },

  // Returns whether the link was used.
  followLink(link) {
    const { dataset } = link;
    const staysOnPage = link.hash && link.pathname === location.pathname;
    const isScripted = link.matches("[target], [data-submits], [data-comments-on], [data-cancels], [data-unfolds]");
    if (dataset.edits) this.edit(dataset.edits);
    else if (link.matches("[data-block] [data-edits]"))
      this.edit(link.closest("[data-block]").dataset.block, { opensForm: true });
    else if ("at" in dataset) this.goToPosition(link);
    else if ("next" in dataset && document.querySelector(`.document ${dataset.next}`)) this.goToNext(dataset.next);
    else if (this.isSending && !staysOnPage && !isScripted) syncing.flush().then(() => location.assign(link.href));
    else return false;
    return true;
  },
};

for (const type of ["pointerdown", "keydown", "beforeinput"]) {
  addEventListener(
    type,
    () => {
      writing.inputCount += 1;
    },
    true,
  );
}

addEventListener("pointerdown", ({ pageX, pageY }) => Object.assign(writing, { press: { pageX, pageY } }), true);

document.addEventListener("click", ({ target }) => {
  const block = target.closest("[data-block]");
  if (target.matches("[data-explains]")) paragraphs.open(block).focus();
  if (target.matches("[data-removes]")) {
    fields.leave(block);
    if (target.value === "delete") writing.deleteItem(block.dataset.block);
    else writing.act(target.value, block.dataset.block);
  }
});

document.addEventListener("click", (event) => {
  const { target } = event;
  if (!("sheet" in documentPage.root.dataset) || event.ctrlKey || event.metaKey || event.shiftKey) return;
  if (target.closest(".prose-frame") || !target.isConnected) return;
  const fold = target.closest(".add-line details:not([open]):has(.entry)");
  if (fold) {
    event.preventDefault();
    fold.open = true;
    fold.querySelector(".entry").focus();
    for (const textarea of fold.querySelectorAll("[data-prose]")) prose.attach(textarea);
  }
  const link = target.closest("a[href]");
  if (link && writing.followLink(link)) event.preventDefault();
  const value = target.closest("[data-place]") ?? target.closest("td")?.querySelector("[data-place]");
  if (link || !value || value === fields.focused || value.contains(target.closest("summary, button"))) return;
  // Someone who selects text wants to copy it.
  const selection = getSelection();
  const hasDragged = Math.hypot(event.pageX - writing.press?.pageX, event.pageY - writing.press?.pageY) > 3;
  if (hasDragged && !selection.isCollapsed && selection.containsNode(target, true) && !value.field) return;
  event.preventDefault();
  const offset = event.detail ? caret.findOffset(value, event.clientX, event.clientY) : null;
  const click = caret.describeClick(value, event);
  const entry = fields.focus(value);
  if (offset !== null) entry.setSelectionRange(offset, offset);
  if (click) prose.repeatClick(entry, click);
});

document.addEventListener("submit", (event) => {
  const { target: form, submitter } = event;
  if (form.dataset.command && pastes.running)
    pastes.running.then(() => form.isConnected && form.requestSubmit(submitter));
  else if (form.dataset.command) writing.runCommand(form, submitter);
  else if (form.matches(".block-form, .block-values")) {
    if (submitter) writing.pressButton(form, submitter);
  } else if (writing.isSending && form.method === "post") {
    // This form loads another page.
    syncing.flush().then(() => writing.isSending || form.requestSubmit(submitter));
  } else return;
  event.preventDefault();
});

document.addEventListener("focusin", ({ target, relatedTarget }) => {
  if (fields.isMoving) return;
  const value = target.matches(".entry, .code-field *, .prose-frame *") && target.closest("[data-place]");
  document.getElementById("focus-help").textContent = value ? writing.writeHelp(value) : "";
  if (!value || (value.contains(relatedTarget) && relatedTarget !== value)) return;
  const firstText = fields.open(value).value;
  Object.assign(value.field, { turn: null, firstText });
  documentPage.keepUnfolded(value.closest("[data-block]")?.dataset.block);
  rows.activeList = value.closest("[data-list]")?.dataset.list;
  rows.addButtons(documentPage.root);
  fields.suggestNames(value);
});

document.addEventListener("focusout", ({ target, relatedTarget }) => {
  const value = target.closest("[data-place]");
  if (!value?.field || fields.isMoving || (value.contains(relatedTarget) && relatedTarget !== value)) return;
  // Another window has the focus. The field keeps it within this one, with what may be half a name.
  if (document.activeElement === target) return;
  document.getElementById("focus-help").textContent = "";
  editQueue.unfinished = null;
  document.body.dataset.busy = "";
  setTimeout(() => syncing.send());
});

document.addEventListener("input", ({ target }) => {
  const value = target.matches(".entry") && target.closest("[data-place]");
  if (target.closest(".add-line")) syncing.showState();
  if (!value) return;
  fields.open(value);
  fields.record(value);
  fields.suggestNextName(value);
  controls.fit(target);
  syncing.showState();
  decisions.show();
  clearTimeout(writing.pauseTimer);
  // An empty field is about to get other text.
  if (!target.options && (controls.describe(value).isSavedOnLeaving || !target.value.trim())) return;
  const saveAtRest = () => documentPage.waitForRest().then(() => syncing.flush());
  writing.pauseTimer = setTimeout(saveAtRest, target.options ? writing.CHOICE_PAUSE_MS : writing.PAUSE_MS);
});

document.addEventListener("document:answered", ({ detail }) => writing.followOutcome(detail.edit, detail.outcome));
for (const type of ["document:decided", "document:pasted"]) document.addEventListener(type, () => syncing.send());
document.addEventListener("document:commented", ({ target }) => {
  // An answer that is on its way may show the block without this comment.
  if (syncing.running) syncing.ask(target.closest(".doc-block").dataset.block);
});
document.addEventListener("visibilitychange", () => (document.hidden ? syncing.flush() : syncing.followOthers()));
addEventListener("online", () => syncing.send());
addEventListener("focus", () => syncing.trouble && syncing.followOthers());
addEventListener("pagehide", () => editQueue.releaseWindow());
addEventListener("pageshow", (event) => {
  if (!event.persisted) return;
  editQueue.claimWindow();
  syncing.followOthers();
});
addEventListener("beforeunload", (event) => {
  if (writing.isSending || syncing.hasTypedLine || editQueue.edits.some((edit) => !edit.isKept)) event.preventDefault();
});
setInterval(() => document.hidden || syncing.followOthers(), writing.POLL_MS);

documentPage.redraw = () => syncing.ask("page");
documentPage.replace = (fresh) => fields.keepFocus(() => syncing.replace(documentPage.root, fresh));
editQueue.load();
for (const block of documentPage.root.querySelectorAll(".is-open")) writing.adoptForm(block);
syncing.send();
syncing.poll();
