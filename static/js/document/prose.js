// Shows an editor in place of each text area for Markdown, and switches between it and the source.

import { standIns } from "../stand-ins.js";
import { documentPage } from "./reading.js";

const OPENS_PROSE = ".value:has(> .free-text), .new-note, .block-links, [data-place$='.text']";
const typedSources = new WeakSet();
let editorModule;
let prefersSource = false;

async function load() {
  editorModule ??= await import("../prose/editor.js").catch(() => undefined);
}

// The frame holds the editor, if there is one, and the buttons below the field.
function findFrame(textarea) {
  if (!textarea.nextElementSibling?.matches(".prose-frame")) {
    textarea.after(document.importNode(document.getElementById("prose-frame").content.firstElementChild, true));
  }
  return textarea.nextElementSibling;
}

function showEditor(textarea) {
  if (!editorModule || prefersSource || !textarea.isConnected || standIns.find(textarea)) return;
  standIns.add(textarea, editorModule.buildEditor(textarea, findFrame(textarea)));
}

export const prose = {
  // Until the editor has loaded, the source takes the keys. Whoever has begun to type there isn't interrupted.
  async attach(textarea) {
    findFrame(textarea);
    if (!editorModule) await load();
    if (!typedSources.has(textarea)) showEditor(textarea);
  },

  async repeatClick(textarea, click) {
    await this.attach(textarea);
    standIns.find(textarea)?.repeatClick(click);
  },

  // Returns the text area of the field that an element belongs to, if that holds prose.
  findTextarea(element) {
    return element.closest("[data-prose]") ?? element.closest(".prose-frame")?.previousElementSibling;
  },

  usesKey(element, name) {
    const textarea = this.findTextarea(element);
    return Boolean(textarea && standIns.find(textarea)?.usesKey(name));
  },

  async switchView(textarea) {
    prefersSource = Boolean(standIns.find(textarea));
    typedSources.delete(textarea);
    if (prefersSource) {
      standIns.remove(textarea);
      textarea.nextElementSibling.remove();
    }
    textarea.focus({ preventScroll: true });
    await this.attach(textarea);
  },
};

standIns.watch("textarea[data-prose]", (textarea) => prose.attach(textarea));
for (const type of ["pointerover", "focusin"]) {
  document.addEventListener(type, ({ target }) => {
    if (!editorModule && "sheet" in documentPage.root.dataset && target.closest?.(OPENS_PROSE)) load();
  });
}
document.addEventListener("beforeinput", ({ target }) => target.matches("[data-prose]") && typedSources.add(target));
document.addEventListener("mousedown", (event) => {
  // The text keeps the focus.
  if (event.target.closest(".prose-foot")) event.preventDefault();
});
document.addEventListener("click", ({ target }) => {
  if (target.closest("[data-switches]")) prose.switchView(prose.findTextarea(target));
});
