// The rows that only this page has: new ones that aren't saved yet, and deleted ones in which someone still types.

import { controls } from "./controls.js";
import { editQueue } from "./edit-queue.js";
import { documentPage } from "./reading.js";

export const rows = {
  find(place, root = documentPage.root) {
    return root.querySelector(`[data-row="${place}"]`);
  },

  getOuterPlace(place) {
    return place.slice(0, place.lastIndexOf("."));
  },

  setPlace(row, place) {
    for (const value of row.querySelectorAll("[data-place]")) {
      value.dataset.place = value.dataset.place.replace(row.dataset.row, place);
    }
    row.dataset.row = place;
  },

  // Returns an untouched copy of a table's empty last row.
  copyEmpty(emptyRow) {
    const copy = emptyRow.cloneNode(true);
    for (const value of copy.querySelectorAll(".value")) {
      value.className = "value is-new";
      value.replaceChildren();
    }
    for (const entry of copy.querySelectorAll(".entry")) entry.value = "";
    for (const element of [copy, ...copy.querySelectorAll("[id]")]) element.removeAttribute("id");
    return copy;
  },

  makeUnsaved(row, place = `${this.getOuterPlace(row.dataset.row)}.~${editQueue.createKey().slice(0, 10)}`) {
    this.setPlace(row, place);
    row.className = "is-unsaved";
    this.renumber(row.parentElement);
    return row;
  },

  // The empty last row gets its identity with the first letter, and another empty row follows it.
  claim(row) {
    row.after(this.copyEmpty(row));
    this.makeUnsaved(row);
  },

  // Returns the new row, or nothing if the table isn't on the page or is full.
  insert(listPlace, placeAbove, place) {
    const emptyRow = this.find(`${listPlace}.~new`);
    if (!emptyRow) return null;
    const row = this.copyEmpty(emptyRow);
    const rowAbove = this.find(placeAbove);
    if (rowAbove && rowAbove !== emptyRow) rowAbove.after(row);
    else emptyRow.before(row);
    return this.makeUnsaved(row, place);
  },

  renumber(body) {
    for (const row of body.querySelectorAll("tr:is(.is-new, .is-unsaved)")) {
      row.dataset.title = row.dataset.title.replace(/ \d+$/, ` ${row.sectionRowIndex + 1}`);
    }
    for (const value of body.querySelectorAll("[data-place]")) {
      const position = value.closest("tr").sectionRowIndex;
      value.dataset.address = value.dataset.address.replace(/\d+(?=\.\w+$)/, position);
      controls.nameEntry(value);
    }
  },

  // Gives each row with a field in use a place in a fresh drawing that lacks it.
  keepInUse(element, fresh, isValueInUse) {
    for (const row of element.querySelectorAll("tr[data-row]:has(.entry)")) {
      const isInUse = [...row.querySelectorAll("[data-place]")].some(isValueInUse);
      const body = fresh.querySelector(`[data-list="${this.getOuterPlace(row.dataset.row)}"] tbody`);
      if (!isInUse || !body || this.find(row.dataset.row, body)) continue;
      const isBlank = [...row.querySelectorAll("[data-place]")].every((value) => !controls.getText(value));
      if (!row.matches(".is-unsaved")) row.className = isBlank ? "is-unsaved" : "is-gone";
      const copy = Object.assign(row.cloneNode(true), { keepsOldContent: true });
      let above = row.previousElementSibling;
      while (above && !this.find(above.dataset.row, body)) above = above.previousElementSibling;
      if (above) this.find(above.dataset.row, body).after(copy);
      else body.prepend(copy);
    }
  },

  tidy() {
    for (const row of documentPage.root.querySelectorAll("tr:is(.is-unsaved, .is-gone)")) {
      const body = row.parentElement;
      if (![...row.querySelectorAll("[data-place]")].some((value) => value.field)) row.remove();
      this.renumber(body);
    }
    for (const item of documentPage.root.querySelectorAll("[inert]")) item.inert = false;
    for (const { verb, place } of editQueue.ready) {
      if (verb !== "delete") continue;
      const selector = `[data-row="${place}"], [data-block="${place}"], [data-block^="${place}."]`;
      for (const item of documentPage.root.querySelectorAll(selector)) item.inert = true;
    }
    this.addButtons(documentPage.root);
  },

  // Only the table that was used last has buttons. A long record would have thousands.
  addButtons(root) {
    for (const row of root.querySelectorAll(`[data-list="${this.activeList}"] tr[data-row]:not(.is-new)`)) {
      const cell = row.querySelector(".row-buttons");
      if (!cell || cell.children.length) continue;
      // A finger can't hover, so a tap opens the handle.
      cell.tabIndex = -1;
      cell.append(...document.getElementById("row-buttons").content.cloneNode(true).children);
      for (const button of cell.children) {
        button.value += `:${row.dataset.row}`;
        button.ariaLabel = `${button.title}: ${row.dataset.title}`;
      }
    }
  },
};
