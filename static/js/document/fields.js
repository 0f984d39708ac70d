// Turns a value into a field, and back. A field stays while it has the focus or text that isn't saved.
// `value.field` has the text that the person saw, and the `content` that the value gets back afterwards.

import { codeEditors } from "../code-editor.js";
import { connection } from "./connection.js";
import { controls } from "./controls.js";
import { editQueue } from "./edit-queue.js";
import { morph } from "./morph.js";
import { prose } from "./prose.js";
import { documentPage } from "./reading.js";
import { rows } from "./rows.js";

export const fields = {
  values: new Set(),

  find(place, root = documentPage.root) {
    return root.querySelector(`[data-place="${place}"]`);
  },

  get focused() {
    const value = document.activeElement.closest("[data-place]");
    return value?.field && value !== document.activeElement ? value : null;
  },

  isInUse(value) {
    if (value === this.focused || value.querySelector("[aria-busy]")) return true;
    return editQueue.listTyped(value.dataset.place).length > 0;
  },

  // Whether a field within this place still shows older text than the page has received.
  hasOlderText(place) {
    return [...this.values].some(
      ({ dataset, field }) => dataset.place.startsWith(`${place}.`) && field.seen !== dataset.text,
    );
  },

  // Returns the value's control.
  open(value) {
    if (!value.field) {
      value.field = { seen: value.dataset.text };
      this.values.add(value);
      controls.tellRole(value);
      if (!value.querySelector(".entry")) this.insertEntry(value);
    }
    return value.querySelector(".entry");
  },

  tellRoles() {
    if (!("sheet" in documentPage.root.dataset)) return;
    for (const value of documentPage.root.querySelectorAll(".value[data-place]:not([role])")) controls.tellRole(value);
  },

  insertEntry(value) {
    const description = controls.describe(value);
    const unit = value.dataset.unit ?? description.unit ?? "";
    const isBlank = !value.dataset.text && !value.matches(".not-stated");
    const entry = controls.build(description, isBlank ? controls.removeUnit(value.textContent.trim(), unit) : "");
    entry.setAttribute("aria-description", description.help ?? "");
    value.querySelector(".value-link")?.remove();
    value.field.content = [...value.childNodes];
    if (entry.dataset.language) value.replaceChildren(controls.create("span", { className: "code-field" }, entry));
    else value.replaceChildren(entry);
    if (unit) value.append(controls.create("span", { className: "unit" }, `\u00a0${unit}`));
    controls.setText(entry, value.dataset.text);
    if (entry.dataset.language) entry.setSelectionRange(0, 0);
    controls.nameEntry(value);
  },

  focus(value) {
    if (value.closest(".is-offered")) value.closest("form").querySelector(".block-add").open = true;
    documentPage.openFoldsAround(value);
    if (value.field && !this.isInUse(value)) this.close(value);
    const entry = this.open(value);
    entry.focus({ preventScroll: true });
    if (entry.matches("input")) entry.select();
    else if (entry.dataset.language) codeEditors.attach(entry);
    else if (entry.matches("textarea")) entry.setSelectionRange(entry.value.length, entry.value.length);
    if ("prose" in entry.dataset) prose.attach(entry);
    return entry;
  },

  // The focus stays at the value, from where Enter opens it again.
  leave(value) {
    if (!value.hasAttribute("tabindex")) value.tabIndex = -1;
    value.focus({ preventScroll: true });
  },

  close(value) {
    if (value.field.content) value.replaceChildren(...value.field.content);
    else controls.setText(value.querySelector(".entry"), value.dataset.text);
    value.field = null;
    this.values.delete(value);
    value.closest(".stray-field")?.remove();
  },

  // Puts what the field holds now into the queue.
  record(value, text = controls.getText(value)) {
    const row = value.closest("tr");
    if (row?.matches(".is-new")) rows.claim(row);
    const typed = {
      place: value.dataset.place,
      text: controls.addUnit(value, text).toWellFormed(),
      seen: value.field.seen,
      row_above: row?.previousElementSibling?.dataset.row ?? "",
      is_new_row: Boolean(row?.matches(".is-unsaved")),
    };
    value.field.turn ??= editQueue.createKey();
    value.field.label ??= this.nameInDocument(value);
    editQueue.type(typed, value.field.turn, value.field.label);
    controls.nameEntry(value);
  },

  nameInDocument(value) {
    return [value.closest("[data-block]")?.dataset.title, controls.getLabel(value)].filter(Boolean).join(": ");
  },

  // Shows each text of the queue in its field, and closes the fields that are done.
  tidy() {
    let hasClosed = false;
    for (const value of this.values) {
      if (value.isConnected && this.isInUse(value)) controls.nameEntry(value);
      else {
        this.close(value);
        hasClosed = true;
      }
    }
    const newestEdits = new Map(editQueue.edits.filter(({ typed }) => typed).map((edit) => [edit.typed.place, edit]));
    for (const [place, { typed, problem }] of newestEdits) {
      const rowPlace = rows.getOuterPlace(place);
      if (typed.is_new_row && problem?.reason !== "gone" && !rows.find(rowPlace)) {
        rows.insert(rows.getOuterPlace(rowPlace), typed.row_above, rowPlace);
      }
      const value = "sheet" in documentPage.root.dataset && this.find(place);
      if (!value || value === this.focused) continue;
      controls.setText(this.open(value), typed.text);
      value.field.seen = typed.seen;
      controls.nameEntry(value);
    }
    rows.tidy();
    this.tellRoles();
    if (hasClosed) document.dispatchEvent(new Event("document:drawn"));
  },

  // Runs `draw`. If that leaves no room for the field with the focus, the field moves, with its text and selection.
  keepFocus(draw) {
    const value = this.focused;
    if (!value) {
      draw();
      return;
    }
    const control = document.activeElement;
    const { selectionStart, selectionEnd, selectionDirection } = control;
    const surroundings = [value.closest(".block-body"), value.closest("section"), documentPage.root];
    value.field.label ??= this.nameInDocument(value);
    this.isMoving = true;
    draw();
    if (!value.isConnected) {
      const fresh = this.find(value.dataset.place);
      if (fresh) {
        fresh.replaceWith(value);
        morph(value, fresh);
        documentPage.openFoldsAround(value);
      } else {
        const note = `${value.field.label} is no longer shown in the document: `;
        const stray = controls.create("div", { className: "stray-field" }, note, value);
        surroundings.find((element) => element?.isConnected).append(stray);
      }
      // An editor gets the focus through its text area, and then restores its own selection.
      (control.isContentEditable ? value.querySelector(".entry") : control).focus({ preventScroll: true });
      control.setSelectionRange?.(selectionStart, selectionEnd, selectionDirection);
    }
    this.isMoving = false;
  },

  // Suggestions may come late or never. The field works without them.
  async suggestNames(value) {
    const { suggestions } = controls.describe(value);
    if (!suggestions) return;
    const list = document.getElementById("suggested-names");
    list.replaceChildren();
    value.querySelector(".entry").setAttribute("list", list.id);
    const query = new URLSearchParams({ kind: suggestions, place: value.dataset.place });
    const { names = [] } = await connection.request(`${documentPage.root.dataset.url}names/?${query}`);
    if (value !== this.focused) return;
    list.replaceChildren(...names.map((name) => controls.create("option", { value: name, title: name })));
    this.suggestNextName(value);
  },

  // A field that takes several names suggests the next one after a comma.
  suggestNextName(value) {
    const entry = value.querySelector(".entry");
    if (!entry.list || !controls.describe(value).takesSeveral) return;
    const earlierNames = entry.value.replace(/[^,]*$/, "");
    for (const option of entry.list.options) option.value = `${earlierNames} ${option.title}`.trim();
  },
};

document.addEventListener("document:drawn", () => fields.tellRoles());
