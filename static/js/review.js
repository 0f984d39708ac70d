// Comment forms and keys of the review page: s signs, r replies or comments, v marks the section as viewed. The page works
// without this file.
"use strict";

const findCurrentChange = () => document.activeElement.closest("[data-change]") ?? document.querySelector("[data-change].is-at");

function reply() {
  const change = findCurrentChange();
  const box = (change ?? document).querySelector(".reply textarea");
  if (box) box.focus();
  else change?.querySelector(".talk")?.click();
}

function markViewed() {
  const section = findCurrentChange()?.closest("section");
  const button = section?.querySelector(".viewed button") ?? document.querySelector(".viewed button[aria-pressed=false]");
  button?.click();
}

const reviewKeys = { s: () => document.querySelector("[data-key=s]")?.focus(), r: reply, v: markViewed };

document.addEventListener("keydown", (event) => {
  const action = reviewKeys[event.key];
  if (!action || event.ctrlKey || event.metaKey || event.altKey || isTyping(event.target) || document.querySelector("dialog[open]")) return;
  event.preventDefault();
  action();
});

// --- comment forms ---
const hasComment = (form) => [...form.querySelectorAll("[name=text], [name=value]")].some((field) => field.value.trim());
const findCommentForm = (path) => document.querySelector(`.say-here[data-about="${CSS.escape(path)}"]`);
let setAsideCount = 0;
let isReopening = false;

// A new comment form replaces an empty one. One with text stays open, and gives up the IDs that the new one needs.
function setAside(box) {
  if (box.matches(".say-here") && !hasComment(box)) {
    box.remove();
    return;
  }
  box.removeAttribute("id");
  if (!box.matches(".say-here")) return;
  setAsideCount += 1;
  for (const label of box.querySelectorAll("label[for]")) {
    const id = `${label.htmlFor}-${setAsideCount}`;
    label.control.id = id;
    label.htmlFor = id;
  }
}

document.addEventListener("htmx:beforeRequest", (event) => {
  const openForm = event.target.matches(".talk") && findCommentForm(event.target.dataset.about);
  if (!openForm) return;
  event.preventDefault();
  openForm.elements.text.focus();
});
document.addEventListener("htmx:beforeSwap", (event) => {
  const box = document.getElementById("say");
  if (box && event.target.matches(".said-here")) setAside(box);
});
document.addEventListener("htmx:afterSwap", (event) => {
  const box = event.target.matches(".said-here") && event.target.querySelector("#say textarea");
  if (!box) return;
  // A form that opens again after a reload must not scroll the page.
  box.autofocus = false;
  if (!isReopening) box.focus();
});

// After a reload, the forms of half-written comments open again, one after the other. typed.js fills them.
addEventListener("load", async () => {
  const action = document.querySelector(".say form")?.getAttribute("action");
  isReopening = true;
  for (const path of typedForms.listSubjects(action)) {
    const link = document.querySelector(`.talk[data-about="${CSS.escape(path)}"]`);
    if (!link || findCommentForm(path)) continue;
    await new Promise((resolve) => {
      link.closest("[data-change]").addEventListener("htmx:afterSettle", () => setTimeout(resolve), { once: true });
      link.click();
    });
  }
  isReopening = false;
});

// Signing and the other answers end the user's turn, and only send the comments that were saved with "Send later".
document.addEventListener("submit", (event) => {
  if (!event.target.closest("#sign") && event.submitter?.name !== "act") return;
  const unsentForm = [...document.querySelectorAll(".say-here, .say form, .reply")].find(hasComment);
  if (!unsentForm || confirm("You have typed a comment that is not sent. Once the version is approved, it is lost. Continue without it?")) return;
  event.preventDefault();
  unsentForm.elements.text.focus();
}, { capture: true });
