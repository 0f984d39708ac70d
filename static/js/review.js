// The bar and the keys of a review: s signs, r replies or comments, v marks a section as viewed. The page works without
// this file.

import { isTyping } from "./typing.js";

const findCurrentChange = () =>
  document.activeElement.closest("[data-change]") ?? document.querySelector("[data-change].is-at");

function reply() {
  const change = findCurrentChange();
  const box = (change ?? document).querySelector(".thread[open] .reply textarea");
  if (box) box.focus();
  else (change?.querySelector(".value:has(ins, del)") ?? change?.querySelector("[data-comments-on]"))?.click();
}

function markViewed() {
  const section = findCurrentChange()?.dataset.pointer.match(/^\w+/)[0];
  document
    .querySelector(section ? `.viewed:has([value=${section}]) button` : ".viewed button[aria-pressed=false]")
    ?.click();
}

const reviewKeys = { s: () => document.querySelector("[data-key=s]")?.focus(), r: reply, v: markViewed };

document.addEventListener("keydown", (event) => {
  const action = reviewKeys[event.key];
  if (
    !action ||
    event.ctrlKey ||
    event.metaKey ||
    event.altKey ||
    isTyping(event.target) ||
    document.querySelector("dialog[open]")
  )
    return;
  event.preventDefault();
  action();
});

document.addEventListener("click", (event) => {
  const link = event.target.closest(".review-bar a[href^='#']");
  const control = link && document.querySelector(`textarea${link.hash}, ${link.hash} [data-key=s]`);
  if (!control) return;
  event.preventDefault();
  control.closest("details")?.setAttribute("open", "");
  control.focus();
});
