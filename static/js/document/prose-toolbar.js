// The toolbar and the keys of Markdown fields. They only type what a person could, and change no other text.

import { controls } from "./controls.js";
import { prose } from "./prose.js";
import { documentPage } from "./reading.js";

const toolbar = document.getElementById("prose-toolbar");
const KEYS = { b: "bold", i: "italic", e: "code", k: "link" };
const SHIFTED_KEYS = { Digit7: "numbers", Digit8: "bullets" };
const TABLE = "| Column | Column |\n| --- | --- |\n|  |  |";
let textarea;

const findLineStart = () => textarea.value.slice(0, textarea.selectionStart).lastIndexOf("\n") + 1;

function wrap(before, after = before) {
  const { value, selectionStart: start, selectionEnd } = textarea;
  const text = value.slice(start, selectionEnd).trimEnd();
  const end = start + text.length;
  const isWrapped = value.slice(0, start).endsWith(before) && value.startsWith(after, end);
  if (!text && !isWrapped && value.startsWith(after, end)) {
    // The second Ctrl+B ends the bold text.
    textarea.setSelectionRange(end + after.length, end + after.length);
    return;
  }
  if (isWrapped) controls.replaceText(textarea, text, start - before.length, end + after.length);
  else controls.replaceText(textarea, before + text + after, start, end);
  const shift = isWrapped ? -before.length : before.length;
  textarea.setSelectionRange(start + shift, end + shift);
}

function markLines(pattern, writeMarker) {
  const start = findLineStart();
  const end = `${textarea.value}\n`.indexOf("\n", textarea.selectionEnd);
  const lines = textarea.value.slice(start, end).split("\n");
  const isMarked = lines.every((line) => pattern.test(line));
  const newLines = lines.map((line, index) => (isMarked ? "" : writeMarker(index)) + line.replace(pattern, ""));
  controls.replaceText(textarea, newLines.join("\n"), start, end);
}

const commands = {
  bold: () => wrap("**"),
  italic: () => wrap("_"),
  code: () => wrap("`"),
  heading: () => markLines(/^#+ /, () => "## "),
  bullets: () => markLines(/^[-*] /, () => "- "),
  numbers: () => markLines(/^\d+\. /, (index) => `${index + 1}. `),
  picture: () => toolbar.querySelector("input").click(),
  link() {
    wrap("[", "](https://)");
    const { value, selectionStart, selectionEnd: end } = textarea;
    if (end > selectionStart && value.startsWith("](https://)", end)) textarea.setSelectionRange(end + 2, end + 10);
  },
  table() {
    const end = textarea.selectionEnd;
    controls.replaceText(textarea, prose.setApart(TABLE, textarea.value.slice(0, end)), end, end);
  },
};

// Returns whether Enter has begun the next item of a list, or ended the list.
function continueList() {
  const start = findLineStart();
  const item = /^( *)(?:([-*])|(\d+)\.) (.*)$/.exec(textarea.value.slice(start, textarea.selectionStart));
  if (!item) return false;
  const [, indent, bullet, number, text] = item;
  if (text) controls.replaceText(textarea, `\n${indent}${bullet ?? `${Number(number) + 1}.`} `);
  else controls.replaceText(textarea, "\n", start);
  return true;
}

function handleKey({ key, code, ctrlKey, metaKey, shiftKey, altKey }) {
  if (!ctrlKey && !metaKey) return key === "Enter" && !shiftKey && !altKey && continueList();
  const name = !altKey && (shiftKey ? SHIFTED_KEYS[code] : KEYS[key]);
  if (name) commands[name]();
  return Boolean(name);
}

function placeToolbar() {
  toolbar.hidden = !document.activeElement.matches("[data-prose]");
  if (toolbar.hidden) return;
  textarea = document.activeElement;
  const { top, right } = textarea.getBoundingClientRect();
  toolbar.style.left = `${Math.max(right + scrollX - toolbar.offsetWidth, 0)}px`;
  toolbar.style.top = `${top + scrollY - toolbar.offsetHeight - 4}px`;
}

addEventListener(
  "keydown",
  (event) => {
    if (event.target !== textarea || event.isComposing || event.keyCode === 229 || !handleKey(event)) return;
    event.preventDefault();
    event.stopPropagation();
  },
  true,
);
for (const type of ["focusin", "focusout", "document:drawn"]) document.addEventListener(type, placeToolbar);
new ResizeObserver(placeToolbar).observe(documentPage.root);
// The field keeps the focus.
toolbar.addEventListener("mousedown", (event) => event.preventDefault());
toolbar.addEventListener("click", ({ target }) => commands[target.closest("button")?.value]?.());
toolbar.addEventListener("change", ({ target }) => {
  prose.addPictures(
    textarea,
    [...target.files].filter(({ type }) => type.startsWith("image/")),
  );
  target.value = "";
});
