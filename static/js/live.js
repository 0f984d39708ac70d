// Pauses automatic updates while the user works in the updated part, has typed text in it, or the page is hidden.
"use strict";

const hasTypedText = (board) =>
  [...board.querySelectorAll("textarea")].some((textarea) => textarea.value !== textarea.defaultValue);

const hasFocus = (board) => board.contains(document.activeElement) || document.activeElement.closest("#problems-head");

document.addEventListener("htmx:beforeRequest", (event) => {
  const board = event.target;
  if (!board.matches("[data-refreshes]")) return;
  const isUsed = hasFocus(board) || !getSelection().isCollapsed || hasTypedText(board);
  const isUnfolded = board.querySelector("details[data-folded][open]") || document.querySelector("main .menu[open]");
  if (document.hidden || isUsed || isUnfolded) event.preventDefault();
});
