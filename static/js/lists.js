// Selecting rows: x selects the current row, and Shift all rows in between. Lists work without this file.
"use strict";

const BOX = "[data-rows] .choose input[type=checkbox]";
const listCheckboxes = (form) => [...form.querySelectorAll(BOX)];
let lastCheckbox = null;

function showSelection(form) {
  const checkboxes = listCheckboxes(form);
  const checkedCount = checkboxes.filter((box) => box.checked).length;
  const count = form.querySelector("[data-count]");
  count.hidden = checkedCount === 0;
  count.textContent = `${checkedCount} chosen`;
  const page = form.querySelector("[data-page]");
  page.hidden = false;
  page.checked = checkedCount > 0 && checkedCount === checkboxes.length;
  page.indeterminate = checkedCount > 0 && checkedCount < checkboxes.length;
}

function choose(form, box, { selectsRange }) {
  const checkboxes = listCheckboxes(form);
  const from = selectsRange && lastCheckbox?.isConnected ? checkboxes.indexOf(lastCheckbox) : -1;
  if (from >= 0) {
    const index = checkboxes.indexOf(box);
    checkboxes.slice(Math.min(from, index), Math.max(from, index) + 1).forEach((checkbox) => {
      checkbox.checked = box.checked;
    });
  }
  lastCheckbox = box;
  showSelection(form);
}

document.addEventListener("click", (event) => {
  const form = event.target.closest("[data-chooses]");
  if (!form) return;
  if (event.target.matches(BOX)) choose(form, event.target, { selectsRange: event.shiftKey });
  if (event.target.matches("[data-page]")) {
    listCheckboxes(form).forEach((box) => {
      box.checked = event.target.checked;
    });
    showSelection(form);
  }
});

document.addEventListener("keydown", (event) => {
  if (event.key.toLowerCase() !== "x" || event.ctrlKey || event.metaKey || event.altKey) return;
  if (document.querySelector("dialog[open]") || event.target.closest("input:not([type=checkbox]), textarea, select"))
    return;
  const row = document.activeElement.closest("[data-rows] tr") ?? document.querySelector("[data-rows] tr.is-at");
  const box = row?.querySelector(".choose input[type=checkbox]");
  if (!box) return;
  event.preventDefault();
  box.checked = !box.checked;
  choose(box.form, box, { selectsRange: event.shiftKey });
});

const showAllSelections = () => document.querySelectorAll("[data-chooses]").forEach(showSelection);
document.addEventListener("htmx:afterSwap", showAllSelections);
showAllSelections();
