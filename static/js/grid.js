// Tables that are edited like a spreadsheet: keys move between cells and change rows, and cells can be pasted.
"use strict";

const grid = {
  MAX_PASTE: 1000000,
  MAX_SETTLING: 500,
  lastAction: Promise.resolve(),

  findControl: (cell) => cell?.querySelector("input:not([type='hidden']), select, textarea"),
  findBody: (cell) => cell.closest("tbody"),
  getColumnIndex: (cell) => [...cell.parentElement.children].indexOf(cell),

  // Returns the cell that is this many rows and columns away.
  findNeighbor(cell, down, right) {
    const row = this.findBody(cell).rows[cell.parentElement.sectionRowIndex + down];
    const neighbor = row?.cells[this.getColumnIndex(cell) + right];
    return neighbor?.matches("td.field") ? neighbor : null;
  },

  focusCell(cell) {
    const control = this.findControl(cell);
    if (!control) return false;
    control.focus();
    if (control.matches("input")) control.select();
    return true;
  },

  // Returns the direction of a key as [down, right], or null if the control handles the key itself.
  readStep(event) {
    const { key, target, shiftKey } = event;
    if (event.ctrlKey || event.metaKey) return null;
    const isText = target.matches("input[type='text'], textarea");
    const collapsed = isText && target.selectionStart === target.selectionEnd;
    const atStart = !isText || (collapsed && target.selectionStart === 0);
    const atEnd = !isText || (collapsed && target.selectionEnd === target.value.length);
    const isLine = target.matches("input");
    if (key === "Enter" && !target.matches("textarea")) return [shiftKey ? -1 : 1, 0];
    if (shiftKey) return null;
    if (key === "ArrowUp" && (isLine || (isText && atStart))) return [-1, 0];
    if (key === "ArrowDown" && (isLine || (isText && atEnd))) return [1, 0];
    if (key === "ArrowLeft" && atStart) return [0, -1];
    if (key === "ArrowRight" && atEnd) return [0, 1];
    return null;
  },

  // Returns the action for Alt and a key, which applies to the innermost row or block.
  readVerb({ key, code, shiftKey }) {
    if (key === "ArrowUp" && !shiftKey) return "up";
    if (key === "ArrowDown") return shiftKey ? "duplicate" : "down";
    if (key === "Enter") return "after";
    if (shiftKey && (key === "Backspace" || key === "Delete")) return "delete";
    return code === "KeyZ" ? "undo" : null;
  },

  undo() {
    this.queue(() => {
      const button = [...editorForm.querySelectorAll(".said button[value^='restore:']")].at(-1);
      return button && this.send(button.closest("[data-list]"), button.value);
    });
  },

  // Run actions one after another: each replaces the list, and a second request would cancel the first.
  queue(act) {
    this.lastAction = this.lastAction.then(act);
    return this.lastAction;
  },

  // Applies to the row that has the focus when the action starts.
  act(verb) {
    this.queue(() => {
      const item = document.activeElement?.closest("tr[data-item], .block");
      return item && editorForm.contains(item) ? this.applyVerb(item, verb) : null;
    });
  },

  async applyVerb(item, verb) {
    const list = item.closest("[data-list]");
    const button = item.querySelector(`:scope > .acts [value^='${verb}:'], :scope > .acts-cell [value^='${verb}:']`);
    if (button?.disabled) return;
    const cell = document.activeElement.closest("td.field");
    const position = { id: list.id, column: cell ? this.getColumnIndex(cell) : -1, row: cell ? item.sectionRowIndex : -1, verb };
    await this.send(list, `${verb}:${item.dataset.item}`);
    this.restoreFocus(position);
  },

  // Resolves when the new rows are shown or the request has failed. Rows that are replaced before they settle send no
  // event.
  send(list, act, extraValues = {}) {
    const listeners = new AbortController();
    return new Promise((resolve) => {
      const options = { signal: listeners.signal };
      editorForm.addEventListener("htmx:afterSettle", resolve, options);
      const handleResponse = (event) => setTimeout(resolve, event.detail.successful ? this.MAX_SETTLING : 0);
      document.addEventListener("htmx:afterRequest", handleResponse, options);
      htmx.ajax("POST", "", { source: list, values: { act, ...extraValues } });
    }).finally(() => listeners.abort());
  },

  // Keep the focus in the same column: in the moved or added row, or in the one that replaces a deleted row.
  restoreFocus({ id, column, row, verb }) {
    const list = document.getElementById(id);
    if (column < 0 || !list) return;
    const rows = [...list.querySelectorAll(":scope > .table-wrap tbody > tr")];
    const targetRow = verb === "delete" ? rows[Math.min(row, rows.length - 1)] : document.activeElement.closest("tr");
    if (targetRow && list.contains(targetRow)) this.focusCell(targetRow.cells[column]);
  },

  // Handles cells of a spreadsheet, including a single column. Anything else is pasted as text.
  isRows(event) {
    const { clipboardData, target } = event;
    const text = clipboardData.getData("text/plain");
    if (target.matches("textarea")) return text.includes("\t") && /<t[dr]\b/i.test(clipboardData.getData("text/html"));
    return text.includes("\t") || text.trimEnd().includes("\n");
  },

  showMessage(list, message) {
    const line = document.createElement("p");
    line.className = "said";
    line.setAttribute("role", "status");
    list.querySelector(":scope > .said:not(:has(button))")?.remove();
    list.querySelector(":scope > .table-wrap").before(line);
    line.textContent = message;
  },

  async paste(event) {
    const text = event.clipboardData.getData("text/plain");
    const list = event.target.closest("[data-list]");
    event.preventDefault();
    if (text.length > this.MAX_PASTE) {
      this.showMessage(list, "Nothing was pasted: there are too many rows for one list.");
      return;
    }
    const { name } = event.target;
    const { id } = list;
    await this.queue(() => {
      const currentList = document.getElementById(id);
      return currentList && this.send(currentList, `paste:${name}`, { pasted: text });
    });
  },
};

if (editorForm) {
  // After deleting the row with the focus, no element has it for a moment.
  document.addEventListener("keydown", (event) => {
    if (event.isComposing || !(editorForm.contains(event.target) || event.target === document.body)) return;
    const verb = event.altKey && !event.ctrlKey && !event.metaKey ? grid.readVerb(event) : null;
    if (verb === "undo") {
      event.preventDefault();
      grid.undo();
    } else if (verb && event.target.closest("tr[data-item], .block")) {
      event.preventDefault();
      grid.act(verb);
    }
    const cell = event.target.closest(".edit-table td.field");
    const step = !verb && cell && grid.readStep(event);
    if (!step) return;
    const next = grid.findNeighbor(cell, ...step);
    if (next) {
      event.preventDefault();
      grid.focusCell(next);
    } else if (event.key === "Enter") {
      event.preventDefault();
      const isBlank = [...cell.parentElement.cells].every((rowCell) => !grid.findControl(rowCell)?.value);
      if (!event.shiftKey && !isBlank) grid.act("after");
    }
  });
  editorForm.addEventListener("paste", (event) => {
    if (event.target.closest?.(".edit-table td.field") && grid.isRows(event)) grid.paste(event);
  });
}
