// Pauses automatic updates while the user works in the updated part, has typed text in it, or the page is hidden.
"use strict";

const hasTypedText = (board) =>
  [...board.querySelectorAll("textarea")].some((textarea) => textarea.value !== textarea.defaultValue);

document.addEventListener("htmx:beforeRequest", (event) => {
  const board = event.target;
  if (!board.matches("[data-refreshes]")) return;
  const isUsed = board.contains(document.activeElement) || !getSelection().isCollapsed || hasTypedText(board);
  const isUnfolded = board.querySelector("details[data-folded][open]");
  if (document.hidden || isUsed || isUnfolded) event.preventDefault();
});
