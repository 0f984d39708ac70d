// Finds the place in a value's typed text that a click on its drawn text means.

import { controls } from "./controls.js";

export const caret = {
  // Returns null for a value that is typed anew rather than changed: a choice, a quantity or an answer.
  findOffset(value, x, y) {
    const { choices, isQuantity } = controls.describe(value);
    if (choices || isQuantity || value.matches(".is-answer") || value.querySelector(".entry")) return null;
    const source = value.dataset.text;
    const [clickedNode, clickedOffset] = this.findPoint(x, y);
    // Markdown has more signs than its drawing, but the same words in the same order.
    let position = 0;
    const walker = document.createTreeWalker(value, NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
      const node = walker.currentNode;
      if (node.parentElement.closest("summary")) continue;
      for (const { 0: word, index } of node.data.matchAll(/\S+/g)) {
        const start = source.indexOf(word, position);
        if (start < 0) continue;
        const isClicked = node === clickedNode && clickedOffset <= index + word.length;
        if (isClicked) return start + Math.max(clickedOffset - index, 0);
        position = start + word.length;
      }
      if (node === clickedNode) return position;
    }
    return source.length;
  },

  // A box to tick and an empty cell have no words by which the source could be searched, so they are counted.
  describeClick(value, { target, clientX, clientY }) {
    const isHit = ({ left, right, top, bottom }) =>
      clientX > left - 4 && clientX < right + 4 && clientY > top - 2 && clientY < bottom + 2;
    const box = [...value.querySelectorAll(".task > input")].find((input) => isHit(input.getBoundingClientRect()));
    if (!box && !target.matches(".free-text :is(th, td):empty")) return null;
    const selector = box ? ".task" : "th, td";
    const elements = [...value.querySelectorAll(selector)];
    return { selector, index: elements.indexOf(box?.parentElement ?? target), count: elements.length };
  },

  findPoint(x, y) {
    const point = document.caretPositionFromPoint?.(x, y);
    if (point) return [point.offsetNode, point.offset];
    const range = document.caretRangeFromPoint?.(x, y);
    return [range?.startContainer, range?.startOffset];
  },
};
