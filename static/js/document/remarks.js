// The line that tells an author what became of an edit or a key.

import { controls } from "./controls.js";

export function remark(text) {
  const line = document.getElementById("edit-remarks");
  line.replaceChildren(text);
  if (!text) return;
  const close = () => line.replaceChildren();
  line.append(controls.create("button", { className: "button is-small is-quiet", onclick: close }, "Close"));
}
