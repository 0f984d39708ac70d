// The list of choices that follows what someone types, such as the names after an @. The field keeps the focus.

import { controls } from "./controls.js";

const list = controls.create("ul", {
  className: "choice-list no-print",
  id: "choice-list",
  role: "listbox",
  hidden: true,
});
document.body.append(list);
let field;

function select(option) {
  for (const other of list.children) other.ariaSelected = other === option;
  field.setAttribute("aria-controls", list.id);
  field.setAttribute("aria-activedescendant", option.id);
}

function take(option) {
  choiceList.close();
  option.take();
}

export const choiceList = {
  // `typing` has the field's `element` and `getBox()` for the caret. A choice has its `content` and `take()`.
  show(typing, name, choices) {
    if (!choices.length) return;
    field = typing.element;
    const options = choices.map(({ content, take }, index) => {
      return controls.create("li", { id: `choice-${index}`, role: "option", take }, ...content);
    });
    list.replaceChildren(...options);
    Object.assign(list, { hidden: false, ariaLabel: name });
    const { top, bottom, left } = typing.getBox();
    const fitsBelow = bottom + list.offsetHeight < innerHeight;
    list.style.top = `${fitsBelow ? bottom : Math.max(top - list.offsetHeight, 0)}px`;
    list.style.left = `${Math.min(left, innerWidth - list.offsetWidth)}px`;
    select(list.firstElementChild);
  },

  close() {
    list.hidden = true;
    field?.removeAttribute("aria-activedescendant");
  },
};

document.addEventListener("focusout", choiceList.close);
addEventListener(
  "keydown",
  (event) => {
    if (list.hidden || event.isComposing || event.ctrlKey || event.metaKey) return;
    const option = list.querySelector("[aria-selected=true]");
    if (event.key === "ArrowDown") select(option.nextElementSibling ?? list.firstElementChild);
    else if (event.key === "ArrowUp") select(option.previousElementSibling ?? list.lastElementChild);
    else if (event.key === "Enter" || event.key === "Tab") take(option);
    else if (event.key === "Escape") choiceList.close();
    else return;
    event.preventDefault();
    event.stopImmediatePropagation();
  },
  true,
);
list.addEventListener("mousedown", (event) => {
  event.preventDefault();
  if (event.target.closest("li")) take(event.target.closest("li"));
});
