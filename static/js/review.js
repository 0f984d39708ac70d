// Keys of the review page: s signs, r replies or comments, v marks the section as viewed. The page works without this file.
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

// Only one comment form is open at a time. A new one replaces it.
document.addEventListener("htmx:beforeSwap", (event) => {
  if (event.target.matches(".said-here")) document.getElementById("say")?.remove();
});
document.addEventListener("htmx:afterSwap", (event) => {
  if (event.target.matches(".said-here")) event.target.querySelector("#say textarea")?.focus();
});
