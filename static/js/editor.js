// Conveniences of the editor. Saving, checking, collapsing and moving also work without this file.
"use strict";

const editorForm = document.getElementById("sheet");

// A block stores in a hidden field whether it is open, so that it is still open after the form is sent.
document.addEventListener("toggle", (event) => {
  const openField = event.target.querySelector?.(":scope > [data-open]");
  if (openField) openField.value = event.target.open ? "1" : "0";
}, true);

function reveal(id) {
  const target = id && document.getElementById(decodeURIComponent(id));
  if (!target) return;
  for (let ancestor = target; ancestor; ancestor = ancestor.parentElement) {
    if (ancestor.tagName === "DETAILS") ancestor.open = true;
    if (ancestor.matches('[class*="not-for-"], [class*="not-with-"]')) ancestor.classList.add("is-typed");
  }
  target.scrollIntoView({ block: "start" });
  if (target.matches("input, select, textarea")) target.focus({ preventScroll: true });
}

window.addEventListener("hashchange", () => reveal(location.hash.slice(1)));
document.addEventListener("click", (event) => {
  const link = event.target.closest?.("#summary a[href^='#']");
  if (link && link.getAttribute("href") === location.hash) reveal(location.hash.slice(1));
});

// A click on a note with a line number selects that line.
function goToLine(link) {
  const text = document.getElementById(link.hash.slice(1));
  if (!text || !("selectionStart" in text)) return;
  const [line, column] = link.dataset.at.split(":").map(Number);
  const lines = text.value.split("\n");
  const lineStart = lines.slice(0, line - 1).reduce((length, lineText) => length + lineText.length + 1, 0);
  const position = Math.min(lineStart + column - 1, text.value.length);
  const word = /^\w+|^./.exec(text.value.slice(position));
  text.focus({ preventScroll: true });
  text.setSelectionRange(position, position + (word ? word[0].length : 0));
  text.scrollTop = Math.max(0, (text.scrollHeight / lines.length) * (line - 4));
  text.scrollIntoView({ block: "nearest" });
}

document.addEventListener("click", (event) => {
  const link = event.target.closest?.("a[data-at]");
  if (!link) return;
  event.preventDefault();
  goToLine(link);
});

if (editorForm) {
  // If the rail is horizontal, scroll it to the current chapter.
  const currentLink = document.querySelector(".rail [aria-current='page']");
  if (currentLink) currentLink.closest("ol").scrollLeft = currentLink.offsetLeft - 16;
  document.addEventListener("keydown", (event) => {
    if ((event.ctrlKey || event.metaKey) && event.key === "s") {
      event.preventDefault();
      editorForm.requestSubmit();
    }
  });
  if (location.hash) reveal(location.hash.slice(1));
}

// A new integration's slug is derived from its name until the user enters one. Names with other letters are converted
// by the server, which also does this for imported files.
const LETTERS = { ß: "ss", ø: "o", ł: "l", đ: "d", ð: "d", þ: "th", æ: "ae", œ: "oe", ı: "i", ħ: "h", ŋ: "ng", ŧ: "t" };
const slug = document.querySelector("input[data-slug-of]");
if (slug) {
  const name = document.getElementById(slug.dataset.slugOf);
  let isCustom = slug.value !== "";
  slug.addEventListener("input", () => { isCustom = slug.value !== ""; });
  name.addEventListener("input", () => {
    if (!isCustom) {
      const normalizedName = name.value.replace(/→/g, " to ").normalize("NFKD").toLowerCase().replace(/[\u0300-\u036f]/g, "")
        .replace(/[ßøłđðþæœıħŋŧ]/g, (letter) => LETTERS[letter]);
      slug.value = /[^\x00-\x7f]/.test(normalizedName.replace(/\P{L}/gu, "")) ? ""
        : normalizedName.replace(/[^a-z0-9]+/g, "-").replace(/^-+|-+$/g, "").slice(0, 100).replace(/-+$/, "");
    }
  });
}

// A field that was typed into stays visible, also if another protocol is chosen afterwards.
document.addEventListener("input", ({ target }) => {
  const SELECTOR = '[class*="not-for-"], [class*="not-with-"]';
  for (let field = target.closest(SELECTOR); field; field = field.parentElement.closest(SELECTOR)) field.classList.add("is-typed");
});
