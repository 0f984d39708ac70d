// A value under the pointer offers its link, and a comment. The menu stands after the text of its line.

import { controls } from "./controls.js";
import { documentPage } from "./reading.js";

const GAP = 8;
const CROSSING_MS = 400;
let crossingTimer;

const findMenu = () => document.querySelector(".value-link");

function closeMenu() {
  const value = findMenu()?.parentElement;
  findMenu()?.remove();
  if (value?.hasAttribute("role")) controls.tellRole(value);
}

function openMenu(value) {
  closeMenu();
  if (!value.isConnected || value.querySelector(".entry")) return;
  const menu = controls.create("span", { className: "value-link" });
  const addLink = (ariaLabel) =>
    menu.appendChild(controls.create("a", { ariaLabel, href: `#${value.id}`, tabIndex: -1 }));
  addLink("Link");
  if (documentPage.root.dataset.commentUrl) addLink("Comment").dataset.commentsOn = decodeURIComponent(value.id);
  value.append(menu);
  if (value.hasAttribute("role")) controls.tellRole(value);
  placeMenu();
}

function listTakenBoxes(body) {
  const boxes = [...body.querySelectorAll(".value, button")].flatMap((element) => [...element.getClientRects()]);
  const texts = document.createTreeWalker(body, NodeFilter.SHOW_TEXT);
  const range = document.createRange();
  while (texts.nextNode()) {
    range.selectNode(texts.currentNode);
    boxes.push(...range.getClientRects());
  }
  return boxes;
}

// Where the line has no room, the block's own menu remains.
function placeMenu() {
  const menu = findMenu();
  if (!menu) return;
  menu.style.translate = "";
  const origin = menu.getBoundingClientRect();
  const [line = origin] = menu.parentElement.getClientRects();
  const isLevel = (box) => box.width > 0 && box.bottom > line.top && box.top < line.top + origin.height;
  const boxes = listTakenBoxes(menu.closest(".block-body, .document")).filter(isLevel);
  let left = line.right + GAP;
  for (const box of boxes.sort((one, other) => one.left - other.left)) {
    if (box.left < left + origin.width) left = Math.max(left, box.right + GAP);
  }
  if (left + origin.width > document.documentElement.clientWidth) closeMenu();
  else menu.style.translate = `${left - origin.left}px ${line.top - origin.top}px`;
}

// On its way to the menu, the pointer may cross other values.
document.addEventListener("mouseover", ({ target, clientX, clientY }) => {
  clearTimeout(crossingTimer);
  const value = target.closest(".document .value[id]:not(.is-code, .is-new)");
  const owner = findMenu()?.parentElement;
  if (value && value === owner) return;
  const box = owner?.getBoundingClientRect();
  const isOnItsWay = box && clientX > box.left && clientY > box.top - GAP / 2 && clientY < box.bottom + GAP / 2;
  if (value && isOnItsWay) crossingTimer = setTimeout(() => openMenu(value), CROSSING_MS);
  else if (value) openMenu(value);
  else if (!isOnItsWay) closeMenu();
});
addEventListener("scroll", placeMenu, { capture: true, passive: true });
