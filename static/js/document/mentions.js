// Offers names after an @ in a comment or in prose.

import { controls } from "./controls.js";

const list = document.getElementById("mentions");
let textarea;

// Returns what follows the @ up to the caret, or nothing outside a name.
const readStart = () =>
  /(?:^|[\s(])@([\p{L}\d._-]{0,40})$/u.exec(textarea.value.slice(0, textarea.selectionStart))?.[1];

function select(option) {
  for (const other of list.children) other.setAttribute("aria-selected", other === option);
  textarea.setAttribute("aria-controls", list.id);
  textarea.setAttribute("aria-activedescendant", option.id);
}

function close() {
  list.hidden = true;
  textarea?.removeAttribute("aria-activedescendant");
}

function take(option) {
  const start = readStart();
  if (start !== undefined) controls.replaceText(textarea, `${option.title} `, textarea.selectionStart - start.length);
  close();
}

function buildOption({ username, name }, index, people) {
  // A full name would notify all its namesakes.
  const title = people.filter((person) => person.name === name).length > 1 ? username : name;
  const hint = controls.create("span", { className: "soft" }, ` @${username}`);
  return controls.create("li", { id: `mention-${index}`, role: "option", title }, name, hint);
}

async function offer() {
  const start = readStart();
  close();
  if (start === undefined) return;
  const request = fetch(`${list.dataset.url}?q=${encodeURIComponent(start)}`).then((response) => response.json());
  const { people = [] } = await request.catch(() => ({}));
  if (!people.length || textarea !== document.activeElement || start !== readStart()) return;
  list.replaceChildren(...people.map(buildOption));
  list.hidden = false;
  const { bottom, left } = textarea.getBoundingClientRect();
  list.style.top = `${Math.min(bottom, innerHeight - list.offsetHeight)}px`;
  list.style.left = `${Math.min(left, innerWidth - list.offsetWidth)}px`;
  select(list.firstElementChild);
}

document.addEventListener("input", ({ target }) => {
  if (!list || !target.matches("[data-prose], [data-comments] [name=text]")) return;
  textarea = target;
  offer();
});
if (list) document.addEventListener("focusout", close);
addEventListener(
  "keydown",
  (event) => {
    if (!list || list.hidden || event.isComposing || event.ctrlKey || event.metaKey) return;
    const option = list.querySelector("[aria-selected=true]");
    if (event.key === "ArrowDown") select(option.nextElementSibling ?? list.firstElementChild);
    else if (event.key === "ArrowUp") select(option.previousElementSibling ?? list.lastElementChild);
    else if (event.key === "Enter" || event.key === "Tab") take(option);
    else if (event.key === "Escape") close();
    else return;
    event.preventDefault();
    event.stopImmediatePropagation();
  },
  true,
);
list?.addEventListener("mousedown", (event) => {
  event.preventDefault();
  if (event.target.closest("li")) take(event.target.closest("li"));
});
