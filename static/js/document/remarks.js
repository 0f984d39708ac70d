// The line that tells an author what became of an edit or a key.

import { controls } from "./controls.js";

const MIN_SHOWN_MS = 6000;
const MS_PER_LETTER = 70;
let timer;

// It ends when it can have been read, but not under the pointer or the focus, or in a hidden tab.
export function remark(text) {
  const line = document.getElementById("edit-remarks");
  clearInterval(timer);
  line.replaceChildren(text);
  if (!text) return;
  const close = () => remark("");
  line.append(controls.create("button", { className: "button is-small is-quiet", onclick: close }, "Close"));
  const closeIfUnused = () => document.hidden || line.matches(":hover, :focus-within") || close();
  timer = setInterval(closeIfUnused, MIN_SHOWN_MS + MS_PER_LETTER * text.length);
}
