// Lists. Any item can have a box to tick, as in Markdown.

import { BulletList, InputRule, ListItem, ListKeymap, OrderedList, Plugin } from "../../vendor/tiptap/tiptap.js";

const describeList = (marker) => ({
  marker: { default: marker, rendered: false, parseHTML: ({ dataset }) => dataset.marker },
  isLoose: { default: false, rendered: false, parseHTML: ({ dataset }) => "loose" in dataset },
});
const bulletList = BulletList.extend({ addAttributes: () => describeList("-") });
const orderedList = OrderedList.extend({
  addAttributes: () => ({ ...describeList("."), start: { default: 1, parseHTML: ({ start }) => start } }),
});

// Returns the item whose own text has this position, with the position before that item.
function findItem(position) {
  const item = position.depth > 1 && position.node(-1);
  const isItemsText = item && item.type.name === "listItem" && position.index(-1) === 0;
  return isItemsText ? { item, start: position.before(-1) } : {};
}

// `choose` gets whether the item is ticked, or null if it has no box, and returns the new state.
export function setTick(transaction, choose, position = transaction.selection.$from) {
  const { item, start } = findItem(position);
  if (item) transaction.setNodeAttribute(start, "isTicked", choose(item.attrs.isTicked));
  return Boolean(item);
}

function clickBox(view, event) {
  if (!event.target.matches(".task > input")) return false;
  const { tr, doc } = view.state;
  setTick(tr, (isTicked) => !isTicked, doc.resolve(view.posAtDOM(event.target.nextSibling, 0) + 1));
  view.dispatch(tr);
  return true;
}

function keepFocusInText(view, event) {
  if (!event.target.matches(".task > input")) return false;
  event.preventDefault();
  view.focus();
  return true;
}

function beginTask({ state, range, match, chain }) {
  const commands = chain().deleteRange(range);
  if (!findItem(state.selection.$from).item) commands.wrapInList("bulletList");
  commands.command(({ tr }) => setTick(tr, () => Boolean(match[1].trim()))).run();
}

// An item has its marker already, but those who know Markdown type it from habit.
function dropMarker({ state, range }) {
  if (!findItem(state.selection.$from).item) return null;
  state.tr.delete(range.from, range.to);
}

const listItem = ListItem.extend({
  priority: 101,
  addAttributes: () => ({
    isTicked: { default: null, rendered: false, parseHTML: ({ dataset }) => JSON.parse(dataset.ticked ?? "null") },
  }),

  renderHTML({ node: { attrs } }) {
    if (attrs.isTicked === null) return ["li", 0];
    const box = { type: "checkbox", "aria-label": "Done", tabindex: "-1", checked: attrs.isTicked ? "" : null };
    return ["li", { class: "task", "data-ticked": attrs.isTicked }, ["input", box], ["div", 0]];
  },

  addInputRules: () => [
    new InputRule({ find: /^\[([ xX]?)\]\s$/, handler: beginTask }),
    new InputRule({ find: /^[-*]\s$/, handler: dropMarker }),
  ],

  addKeyboardShortcuts() {
    const { editor } = this;
    const split = () => {
      const isTicked = findItem(editor.state.selection.$from).item?.attrs.isTicked;
      return editor.commands.splitListItem("listItem", isTicked ? { isTicked: false } : {});
    };
    const toggle = () => editor.commands.command(({ tr }) => setTick(tr, (isTicked) => isTicked === false));
    return { ...this.parent(), Enter: split, "Mod-Shift-Enter": toggle };
  },

  addProseMirrorPlugins() {
    return [new Plugin({ props: { handleDOMEvents: { click: clickBox, mousedown: keepFocusInText } } })];
  },
});

export const listNodes = [bulletList, orderedList, listItem, ListKeymap];
