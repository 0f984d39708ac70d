// The edits that the registry hasn't confirmed, in their order. They survive a reload. *Saved* means that there is none.
// An edit has either the `typed` text of one value, or the `verb` of a button. With a `problem`, it waits for its author.

import { unsentText } from "../unsent-text.js";
import { documentPage } from "./reading.js";

export const editQueue = {
  MAX_BATCH: 20,
  MAX_BATCH_LENGTH: 400000,
  MAX_UNASKED_AGE_MS: 3600000,
  prefix: `edit:${documentPage.root.dataset.person}:${documentPage.root.dataset.url}:`,
  edits: [],
  // The edit whose text is still being typed.
  unfinished: null,
  lastOrder: 0,

  createKey() {
    return [...crypto.getRandomValues(new Uint8Array(8))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
  },

  // A tab keeps its key through a reload. A duplicated tab gets a copy of it, and finds it in use.
  claimWindow() {
    this.window = unsentText.inTab.read("window");
    if (!this.window || unsentText.inBrowser.read(`open-window:${this.window}`)) this.window = this.createKey();
    unsentText.inTab.write("window", this.window);
    unsentText.inBrowser.write(`open-window:${this.window}`, true);
  },

  releaseWindow() {
    unsentText.inBrowser.write(`open-window:${this.window}`, null);
  },

  load() {
    this.claimWindow();
    for (const key of unsentText.inBrowser.listKeys(this.prefix)) {
      const edit = unsentText.inBrowser.read(key);
      if (!edit) continue;
      if (Date.now() - edit.order > this.MAX_UNASKED_AGE_MS) {
        edit.problem ??= { reason: "refused", message: "You entered this earlier, and it was never sent." };
      }
      this.edits.push({ ...edit, wasSent: true, isAdopted: true, isKept: true });
      this.lastOrder = Math.max(this.lastOrder, edit.order);
    }
    this.edits.sort((one, other) => one.order - other.order);
  },

  // Each state of a text has its own key, because the registry applies a key only once.
  add(edit) {
    this.lastOrder = Math.max(this.lastOrder + 1, Date.now());
    Object.assign(edit, { key: this.createKey(), window: this.window, order: this.lastOrder });
    this.edits.push(edit);
    this.unfinished = null;
    if (!edit.problem) unsentText.inTab.write("last-edit", edit.order);
    this.store(edit);
    return edit;
  },

  store(edit) {
    edit.isKept = unsentText.inBrowser.write(this.prefix + edit.key, edit);
  },

  remove(edit) {
    this.edits = this.edits.filter((other) => other !== edit);
    unsentText.inBrowser.write(this.prefix + edit.key, null);
  },

  setProblem(edit, problem) {
    edit.problem = problem;
    this.store(edit);
  },

  // The text replaces what waits for this value, and what was typed during the same stay and isn't sent yet.
  type(typed, turn, label) {
    for (const edit of this.listTyped(typed.place)) {
      if (edit.problem || (edit.turn === turn && !edit.wasSent)) this.remove(edit);
    }
    this.unfinished = this.add({ typed, turn, label });
  },

  listTyped(place) {
    return this.edits.filter((edit) => edit.typed?.place === place);
  },

  get waiting() {
    return this.edits.filter((edit) => edit.problem);
  },

  get ready() {
    return this.edits.filter((edit) => !edit.problem && edit !== this.unfinished);
  },

  // Another tab with this document may have sent or replaced the edits that this one found at its start.
  dropSettledElsewhere() {
    this.edits = this.edits.filter((edit) => !edit.isAdopted || unsentText.inBrowser.read(this.prefix + edit.key));
  },

  // An undo waits for the outcome of the edits before it, which decides what it takes back.
  takeBatch(maxCount = this.MAX_BATCH) {
    const batch = [];
    let length = 0;
    for (const edit of this.ready.slice(0, maxCount)) {
      length += JSON.stringify(edit).length;
      if (batch.length && (length > this.MAX_BATCH_LENGTH || edit.verb === "undo")) break;
      edit.wasSent = true;
      batch.push(edit);
    }
    return batch;
  },
};
