// Makes a part of the page equal to a fresh drawing of it. Blocks, rows and values are matched by their places.
// The element with the focus and those around it are never moved, so that the caret, an open list of choices and the
// field's own undo all stay.

function getKey(node) {
  if (!(node instanceof Element)) return node.nodeName;
  const { place, row, block, list, chapter, identity } = node.dataset;
  // Inside a block, most IDs count positions.
  const id = node.matches(".block-body *") ? "" : node.getAttribute("id");
  const name = place ?? row ?? block ?? list ?? chapter ?? identity ?? id ?? "";
  return `${node.nodeName} ${name} ${"stays" in node.dataset}`;
}

// Pairs the elements around the focused value with those around its fresh drawing, if they are nested alike.
function pairAroundFocus(root, freshRoot) {
  const pairs = new Map();
  let node = document.activeElement.closest("[data-place]");
  let fresh = node && freshRoot.querySelector(`[data-place="${node.dataset.place}"]`);
  while (node && fresh && node !== root && node.nodeName === fresh.nodeName) {
    pairs.set(fresh, node);
    node = node.parentElement;
    fresh = fresh.parentElement;
  }
  return node === root && fresh === freshRoot ? pairs : new Map();
}

function copyAttributes(element, fresh) {
  const isUsers = (name) => name === "open" || (name === "tabindex" && element === document.activeElement);
  for (const name of element.getAttributeNames()) {
    if (!fresh.hasAttribute(name) && !isUsers(name)) element.removeAttribute(name);
  }
  for (const { name, value } of fresh.attributes) {
    if (element.getAttribute(name) !== value && !isUsers(name)) element.setAttribute(name, value);
  }
}

function update(node, fresh, pairs) {
  if (!(node instanceof Element)) {
    if (node.nodeValue !== fresh.nodeValue) node.nodeValue = fresh.nodeValue;
    return;
  }
  if ("stays" in node.dataset || fresh.keepsOldContent) return;
  const hasSameText = node.dataset.text === fresh.dataset.text && node.dataset.address === fresh.dataset.address;
  const isSameControl = hasSameText && node.matches(".slot") && fresh.matches(".slot");
  copyAttributes(node, fresh);
  // A field in use gets its fresh content when it is left (fields.js).
  if (node.field) node.field.content = [...fresh.childNodes];
  else if (isSameControl && node.querySelector(".is-replaced, .prose-frame")) return;
  else if (fresh.matches(".slot") && !isSameControl) node.replaceChildren(...fresh.childNodes);
  else updateChildren(node, fresh, pairs);
}

function updateChildren(element, fresh, pairs) {
  const pairedNodes = new Set(pairs.values());
  const candidates = new Map();
  for (const child of element.childNodes) {
    if (pairedNodes.has(child)) continue;
    const key = getKey(child);
    if (!candidates.has(key)) candidates.set(key, []);
    candidates.get(key).push(child);
  }
  const children = [];
  for (const freshChild of [...fresh.childNodes]) {
    const child = pairs.get(freshChild) ?? candidates.get(getKey(freshChild))?.shift();
    if (child) update(child, freshChild, pairs);
    children.push(child ?? freshChild);
  }
  for (const leftOver of [...candidates.values()].flat()) leftOver.remove();
  arrange(element, children);
}

function arrange(element, children) {
  let next = element.firstChild;
  for (const child of children) {
    if (child === next || child.contains(document.activeElement)) next = child.nextSibling;
    else element.insertBefore(child, next);
  }
}

export const morph = (element, fresh) => update(element, fresh, pairAroundFocus(element, fresh));
