// The keyboard and the clipboard in the document. Each key acts at once, on what the page has.

import { isTyping } from "../typing.js";
import { controls } from "./controls.js";
import { editQueue } from "./edit-queue.js";
import { fields } from "./fields.js";
import { paragraphs } from "./paragraphs.js";
import { pastedHtml } from "./pasted-html.js";
import { prose } from "./prose.js";
import { documentPage } from "./reading.js";
import { remark } from "./remarks.js";
import { rows } from "./rows.js";
import { syncing } from "./syncing.js";
import { writing } from "./writing.js";

const TYPING_PAUSE_MS = 1000;
const ROW_KEYS = { ArrowUp: "up", ArrowDown: "down", Enter: "insert", "+ArrowDown": "copy", "+Backspace": "delete" };

// Tab leaves a table at the first cell of its empty last row.
function isTabStop(stop) {
  return stop.checkVisibility() && !stop.closest("[inert], .is-gone, tr.is-new > td + td");
}

function goToNeighbor(origin, step) {
  const stops = [...documentPage.root.querySelectorAll("[data-place], .add-line > textarea, .attach [type=file]")];
  if (step < 0) stops.reverse();
  const neighbor = stops.slice(stops.indexOf(origin) + 1).find(isTabStop);
  if (neighbor?.dataset.place) writing.goTo(neighbor);
  else (neighbor ?? document.querySelector("#draft-bar .is-main, #document")).focus();
  return true;
}

function goToCell(value, rowStep) {
  const cell = value.closest("td");
  let row = cell.parentElement;
  do row = rowStep > 0 ? row.nextElementSibling : row.previousElementSibling;
  while (row?.inert);
  const target = row?.cells[cell.cellIndex]?.querySelector("[data-place]");
  if (target) writing.goTo(target);
  return Boolean(target);
}

function finish(value) {
  const [waitingEdit] = editQueue.listTyped(value.dataset.place).filter(({ problem }) => problem);
  const choice = waitingEdit && document.querySelector(`#decision-${waitingEdit.key} a`);
  if (choice) choice.focus();
  else if (value.closest(".is-open")) writing.closeForm();
  else fields.leave(value);
  return true;
}

function handleCellKey(value, entry, key) {
  if (key === "Enter") {
    const nextRow = value.closest("tr").nextElementSibling;
    if (nextRow?.matches(".is-new")) return Boolean(writing.goTo(nextRow.querySelector("[data-place]")));
    return goToCell(value, 1) || finish(value);
  }
  if (key === "ArrowRight" && entry.selectionStart === entry.value.length) return goToNeighbor(value, 1);
  if (key === "ArrowLeft" && entry.selectionEnd === 0) return goToNeighbor(value, -1);
  const rowStep = { ArrowUp: -1, ArrowDown: 1 }[key];
  return Boolean(rowStep) && entry.matches("input:not([list])") && goToCell(value, rowStep);
}

// Goes where typing adds something: the empty row of a table, and from there or without one, the block's other fields.
function goToAddition(block, target) {
  const table = target.closest("table") ?? block;
  const emptyCell = table.querySelector("tr.is-new [data-place]");
  if (emptyCell?.checkVisibility() && !target.closest("tr.is-new")) {
    writing.goTo(emptyCell);
    return;
  }
  const goToFoot = () => {
    const fold = block.querySelector(".block-add");
    if (fold) fold.open = true;
    const blank = fold?.querySelector("[data-place]");
    if (blank) writing.goTo(blank);
    else block.querySelector(".block-foot :is(textarea, button:not(.without-script))").focus();
  };
  if (block.matches(".is-open")) goToFoot();
  else writing.openForm(block.dataset.block, goToFoot);
}

// On a Mac, Option and a letter's key make another letter. That is then `key`, and no shortcut.
function handleAltKey({ key, shiftKey, target }) {
  const block = target.closest("[data-block]");
  if (!block) return false;
  if (key === "p") {
    paragraphs.open(block)?.focus();
    return true;
  }
  if (key === "a") {
    goToAddition(block, target);
    return true;
  }
  const verb = ROW_KEYS[(shiftKey ? "+" : "") + key];
  const row = target.closest("[data-row]");
  const place = row?.dataset.row ?? block.dataset.block;
  // In a longer text, these keys move the caret on a Mac.
  const isTextKey = target.matches("select, textarea:not(td *), [contenteditable], .block-margin *");
  if (!verb || isTextKey || !/~[\w-]+$/.test(place) || row?.matches(".is-new")) return false;
  if (verb === "delete") writing.deleteItem(place);
  else if (verb !== "insert") writing.act(verb, place);
  else {
    const newRow = rows.insert(rows.getOuterPlace(place), place);
    if (newRow) writing.goTo(newRow.querySelector("[data-place]"));
  }
  return true;
}

// A field undoes its own typing first. Other forms keep these keys altogether.
function handleControlKey({ key, code, shiftKey, target }) {
  const letter = /^[a-z]$/i.test(key) ? key.toLowerCase() : /\p{L}/u.test(key) && code.slice(3).toLowerCase();
  const textarea = prose.findTextarea(target);
  if (key === "Enter" && !shiftKey && textarea?.matches(".add-line *")) {
    textarea.form.requestSubmit();
    return true;
  }
  if (key === "/" && textarea) return Boolean(prose.switchView(textarea));
  if (letter === "s") return Boolean(syncing.flush());
  if (letter !== "z" && letter !== "y") return false;
  const verb = letter === "z" && !shiftKey ? "undo" : "redo";
  if (prose.usesKey(target, verb)) return false;
  const value = fields.focused;
  if (value && !target.options) {
    if (controls.getText(value) !== value.field.firstText || (verb === "redo" && value.field.turn)) return false;
  } else if (!value && isTyping(target) && !target.matches(".add-line :placeholder-shown")) return false;
  writing.act(verb);
  return true;
}

// "Yes" begins two choices that differ in their reason, and the browser would take the first. Returns whether the
// letters belong to such a choice.
function chooseAmongReasons(select, matches) {
  const reasoned = [...select.options].filter(({ text }) => text.startsWith("Yes, "));
  if (reasoned.length < 2 || !matches.some((option) => reasoned.includes(option))) return false;
  if (matches.length > 1) {
    remark(`Choose ${reasoned.map(({ text }) => `“${text}”`).join(" or ")}.`);
  } else if (!matches[0].selected) {
    select.value = matches[0].value;
    select.dispatchEvent(new Event("input", { bubbles: true }));
  }
  return true;
}

// The browser takes the first letters of a sentence for a choice, which is then taken back. Returns whether it was.
function refuseFreeText({ field }, select, key) {
  if (!(performance.now() - field.lastLetterAt < TYPING_PAUSE_MS)) {
    Object.assign(field, { letters: "", choiceBefore: select.value });
  }
  field.lastLetterAt = performance.now();
  field.letters += key.toLowerCase();
  const matches = [...select.options].filter(({ text }) => text.toLowerCase().startsWith(field.letters));
  if (chooseAmongReasons(select, matches)) return true;
  const isChoice = matches.length > 0;
  // The same letter again goes on to the next choice.
  if (isChoice || new Set(field.letters).size < 3) return false;
  if (select.value !== field.choiceBefore) {
    select.value = field.choiceBefore;
    select.dispatchEvent(new Event("input", { bubbles: true }));
  }
  remark(`${select.ariaLabel} takes one of its choices, and no text. For other words, add a paragraph.`);
  return true;
}

function handleValueKey(value, { key, shiftKey, target }) {
  if (target === value) return key === "Enter" && Boolean(fields.focus(value));
  if (!value.field) return false;
  const entry = value.querySelector(".entry");
  if (key === "Escape") return finish(value);
  if (key === "Tab" && prose.usesKey(target, key)) return false;
  if (key === "Tab") return !value.closest(".block-add") && goToNeighbor(value, shiftKey ? -1 : 1);
  if (entry.options && key.length === 1) return refuseFreeText(value, entry, key);
  if (entry.options || (shiftKey && !(key === "Enter" && entry.matches("input")))) return false;
  if (value.closest("td")) return handleCellKey(value, entry, key);
  return key === "Enter" && entry.matches("input") && finish(value);
}

function handleLineKey({ key, shiftKey, target }) {
  if (key === "Tab" && !target.value) return goToNeighbor(target, shiftKey ? -1 : 1);
  if (key !== "Enter" || shiftKey) return false;
  target.form.requestSubmit();
  return true;
}

// Returns whether the key was used.
function handleKey(event) {
  const { target } = event;
  if (target.closest(".prose-bubble")) return false;
  if (event.ctrlKey || event.metaKey) return !event.altKey && handleControlKey(event);
  if (event.altKey) return handleAltKey(event);
  const value = target.closest("[data-place]");
  if (value) return handleValueKey(value, event);
  if (target.matches(".add-line > textarea")) return handleLineKey(event);
  if (event.key === "Enter" && target.matches(".new-note [name=title]")) {
    target.form.elements.text.focus();
    return true;
  }
  if (event.key !== "Escape" || !target.closest(".block-form")) return false;
  writing.closeForm();
  return true;
}

function missesField({ key, ctrlKey, metaKey, target }) {
  if (ctrlKey || metaKey || !target.closest(".document") || isTyping(target)) return false;
  return /^[\p{L}\d]$/u.test(key) || (/^[?/]$/.test(key) && "busy" in document.body.dataset);
}

// Whoever has undone a value can type on in it, once the page shows the restored text.
function isRestored({ dataset }) {
  return Boolean(dataset.place) && dataset.place === writing.restoredPlace && !writing.isSending;
}

document.addEventListener(
  "keydown",
  (event) => {
    // Safari ends a composition before the key that confirms it, and marks that key with 229.
    if (event.isComposing || event.keyCode === 229 || !event.key) return;
    if (!("sheet" in documentPage.root.dataset) || document.querySelector("dialog[open]")) return;
    if (handleKey(event)) {
      event.preventDefault();
      event.stopPropagation();
    } else if (missesField(event) && isRestored(event.target)) {
      event.stopPropagation();
      fields.focus(event.target);
    } else if (missesField(event)) {
      // These letters must not act as shortcuts, and their writer must not believe that they arrive.
      event.stopPropagation();
      remark("No field is open. Click a value or press Enter on it, and then type.");
    }
  },
  true,
);

document.addEventListener("paste", (event) => {
  const value = fields.focused;
  if (!value) {
    const { activeElement } = document;
    const isInDocument = "sheet" in documentPage.root.dataset && activeElement.matches("body, .document, .document *");
    if (isInDocument && !isTyping(activeElement)) remark("No field is open. Click a value, and then paste.");
    return;
  }
  const { place } = value.dataset;
  const pasted = event.clipboardData.getData("text/plain");
  const hasLines = pasted.trim().includes("\n");
  const table = value.closest("td") && pastedHtml.readTable(event.clipboardData);
  if (table || (value.closest("td") && (pasted.includes("\t") || (hasLines && !value.querySelector("textarea"))))) {
    const isBlankRow = value.closest(".is-unsaved") && !editQueue.edits.some(({ typed }) => typed?.is_new_row);
    writing.act("paste", isBlankRow ? place.replace(/~[\w-]+(?=\.\w+$)/, "~new") : place, table || pasted);
  } else if (place.endsWith(".path") && /^\W*curl\b/i.test(pasted)) {
    // A one-line field would drop the command's line breaks.
    fields.record(value, pasted);
    fields.leave(value);
  } else return;
  event.preventDefault();
});
