// The YAML page: marks the lines with findings, and says whether the text is saved. typed.js keeps unsent text.

import { codeEditors } from "./code-editor.js";

const textarea = document.getElementById("text");
const marks = document.getElementById("marks");
const { form } = textarea;
const cameUnsaved = "unsaved" in form.dataset;
let isSubmitting = false;

// The worst finding of a line comes first in the list.
function markLines() {
  const links = [...marks.querySelectorAll("[data-line]")].reverse();
  codeEditors.markLines(textarea, Object.fromEntries(links.map(({ dataset }) => [dataset.line, dataset.severity])));
}

function goToLine(number) {
  const start = textarea.value.split("\n", number - 1).reduce((length, line) => length + line.length + 1, 0);
  textarea.focus();
  textarea.setSelectionRange(start, `${textarea.value}\n`.indexOf("\n", start));
}

marks.addEventListener("htmx:afterRequest", ({ detail }) => {
  if (!detail.successful) marks.replaceChildren("The text could not be checked.");
  markLines();
});
marks.addEventListener("click", (event) => {
  if (!event.target.dataset.line) return;
  event.preventDefault();
  goToLine(Number(event.target.dataset.line));
});
textarea.addEventListener("input", () => {
  isSubmitting = false;
  form.toggleAttribute("data-unsaved", cameUnsaved || textarea.value !== textarea.defaultValue);
});
form.addEventListener("reset", () => {
  textarea.value = textarea.defaultValue;
  textarea.dispatchEvent(new Event("input"));
});
form.addEventListener("submit", () => {
  isSubmitting = true;
});
document.addEventListener("keydown", (event) => {
  if (!(event.ctrlKey || event.metaKey) || event.key !== "s") return;
  event.preventDefault();
  form.requestSubmit();
});
addEventListener("beforeunload", (event) => {
  if ("unsaved" in form.dataset && !isSubmitting) event.preventDefault();
});

markLines();
// The author may have typed before this script ran.
if (textarea.value !== textarea.defaultValue) textarea.dispatchEvent(new Event("input", { bubbles: true }));
