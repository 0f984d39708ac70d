// Tiptap, as the editor for a text area with Markdown. The modules of this folder load when it is first needed.

import * as tiptap from "../../vendor/tiptap/tiptap.js";
import { choiceList } from "../document/choice-list.js";
import { offerNames } from "../document/mentions.js";
import { standIns } from "../stand-ins.js";
import { Bubble } from "./bubble.js";
import { offerCommands } from "./commands.js";
import { setTick } from "./lists.js";
import { nodes } from "./nodes.js";
import { handleDrop, handlePaste } from "./pasting.js";
import { Source } from "./source.js";

// A character that no text has. It finds the place in the editor that a place in the source means.
const PROBE = "\u{f8f0}";

// The caret's surroundings, as the list of choices needs them.
function describeTyping(editor) {
  return {
    element: editor.view.dom,
    getBox: () => editor.view.coordsAtPos(editor.state.selection.from),
    readTextBefore() {
      const { $from, empty } = editor.state.selection;
      const isProse = empty && !editor.isActive("code") && !$from.parent.type.spec.code;
      return isProse ? $from.parent.textBetween(0, $from.parentOffset, null, "\n") : "";
    },
    replaceBefore(length, text) {
      const { from } = editor.state.selection;
      editor.view.dispatch(editor.state.tr.insertText(text, from - length, from));
    },
  };
}

function findPosition(editor, text, offset) {
  const { doc } = editor.state;
  let position = doc.content.size;
  if (offset >= text.length) return position;
  new Source(text.slice(0, offset) + PROBE + text.slice(offset), editor.schema).doc.descendants((node, start) => {
    if (node.text?.includes(PROBE)) position = Math.min(start + node.text.indexOf(PROBE), position);
  });
  return position;
}

function select(editor, anchor, head) {
  const { tr, doc } = editor.state;
  editor.view.dispatch(tr.setSelection(tiptap.TextSelection.between(doc.resolve(anchor), doc.resolve(head))));
}

function type({ view }, text) {
  const { from, to } = view.state.selection;
  const insert = () => view.state.tr.insertText(text).scrollIntoView();
  if (!view.someProp("handleTextInput", (handle) => handle(view, from, to, text, insert))) view.dispatch(insert());
}

// Begins a new line with a slash, for those who would rather click.
function beginCommand(editor) {
  const { $to } = editor.state.selection;
  const isEmptyLine = $to.depth === 1 && $to.parent.type.name === "paragraph" && !$to.parent.content.size;
  const end = $to.depth ? $to.after(1) : $to.pos;
  editor.view.focus();
  if (!isEmptyLine)
    editor
      .chain()
      .insertContentAt(end, { type: "paragraph" })
      .setTextSelection(end + 1)
      .run();
  editor.commands.insertContent("/");
}

// The document has drawn the same cells and boxes, unless some are in a block that is shown as its source.
function repeatClick(editor, { selector, index, count }) {
  const elements = editor.view.dom.querySelectorAll(selector);
  if (elements.length !== count) return;
  const position = editor.view.posAtDOM(elements[index].querySelector("p"), 0);
  editor.commands.setTextSelection(position);
  if (selector === ".task") editor.commands.command(({ tr }) => setTick(tr, (isTicked) => !isTicked));
}

function createEditor(textarea, element, askForAddress) {
  const keys = tiptap.Extension.create({ addKeyboardShortcuts: () => ({ "Mod-k": askForAddress }) });
  const editor = new tiptap.Editor({
    element: { mount: element },
    // The page's policy refuses style elements. static/css/prose-editor.css has these styles.
    injectCSS: false,
    enablePasteRules: ["link"],
    extensions: [
      ...[...nodes, keys, tiptap.UndoRedo, tiptap.Gapcursor, tiptap.TrailingNode.configure({ node: "paragraph" })],
      tiptap.Focus.configure({ mode: "shallowest" }),
      tiptap.Placeholder.configure({ placeholder: textarea.placeholder }),
    ],
    editorProps: {
      attributes: { role: "textbox", "aria-multiline": "true", "aria-label": textarea.ariaLabel },
      handleDOMEvents: {
        paste: (_, event) => handlePaste(editor, event),
        drop: (_, event) => handleDrop(editor, event),
      },
    },
  });
  return editor;
}

// `frame` is a copy of the template #prose-frame.
export function buildEditor(textarea, frame) {
  const element = frame.querySelector(".free-text");
  const editor = createEditor(textarea, element, () => bubble.askForAddress());
  const bubble = new Bubble(editor, frame.querySelector(".prose-bubble"));
  const typing = describeTyping(editor);
  let source;

  function setText(text) {
    source = new Source(text, editor.schema);
    editor.view.updateState(tiptap.EditorState.create({ doc: source.doc, plugins: editor.state.plugins }));
  }

  setText(textarea.value);
  editor.on("update", () => standIns.report(textarea, source.write(editor.state.doc)));
  editor.on("transaction", ({ transaction }) => {
    bubble.update();
    if (transaction.docChanged || transaction.selectionSet) choiceList.close();
    if (!transaction.docChanged || !editor.view.hasFocus()) return;
    offerNames(typing);
    offerCommands(editor, typing);
  });
  element.addEventListener("input", (event) => event.stopPropagation());
  frame.querySelector("[data-inserts]").onclick = () => beginCommand(editor);
  return {
    setText,
    select: (start, end) =>
      select(editor, ...[start, end].map((offset) => findPosition(editor, textarea.value, offset))),
    type: (text) => type(editor, text),
    focus: () => editor.view.focus(),
    destroy() {
      editor.destroy();
      element.replaceChildren();
    },
    repeatClick: (click) => repeatClick(editor, click),
    // Whether the editor has its own use for a key that the document would take.
    usesKey(name) {
      if (name === "Tab") return editor.isActive("table") || editor.isActive("listItem");
      return editor.can()[name]();
    },
  };
}
