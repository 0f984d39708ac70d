// Shows an editor in place of each text area for code, and loads it for the first one.

import { standIns } from "./stand-ins.js";

const marksByTextarea = new WeakMap();

async function attach(textarea) {
  const codeView = await import("./code-view.js").catch(() => null);
  if (!codeView || !textarea.isConnected || standIns.find(textarea)) return;
  standIns.add(textarea, codeView.buildEditor(textarea));
  markLines(textarea, marksByTextarea.get(textarea) ?? readNotes(textarea));
}

// `severities` has a severity for each line number.
function markLines(textarea, severities) {
  marksByTextarea.set(textarea, severities);
  standIns.find(textarea)?.markLines(severities);
}

function readNotes(textarea) {
  const links = textarea.closest(".doc-block")?.querySelectorAll(`[data-about="${textarea.name}"] [data-at]`) ?? [];
  return Object.fromEntries(
    [...links].map((link) => [
      parseInt(link.dataset.at, 10),
      link.closest(".is-error, .is-problem") ? "error" : "warning",
    ]),
  );
}

standIns.watch("textarea[data-language]", attach);
document.addEventListener("document:drawn", () => {
  for (const textarea of document.querySelectorAll(".code-field > textarea")) {
    markLines(textarea, readNotes(textarea));
  }
});

export const codeEditors = { attach, markLines };
