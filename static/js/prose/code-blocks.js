// Blocks of code. One in Mermaid's language has its drawing above it, which follows the text.

import { CodeBlock } from "../../vendor/tiptap/tiptap.js";
import { controls } from "../document/controls.js";
import { drawDiagram } from "../notes.js";

const DRAWING_PAUSE_MS = 400;

function buildView({ node, editor, getPos }) {
  const { language } = node.attrs;
  const code = controls.create("code");
  const block = controls.create("pre", { className: "code" }, code);
  const figure = controls.create("div", { contentEditable: "false" });
  const isDiagram = language === "mermaid";
  let [shownText, timer] = [node.textContent, undefined];

  async function draw(text) {
    const drawing = await drawDiagram(text);
    drawing.removeAttribute("tabindex");
    if (text === shownText) figure.replaceChildren(drawing);
  }

  if (isDiagram) draw(shownText);
  figure.addEventListener("mousedown", (event) => {
    event.preventDefault();
    editor.commands.setTextSelection(getPos() + 1 + shownText.length);
    editor.view.focus();
  });
  return {
    dom: isDiagram ? controls.create("div", { className: "diagram-block" }, figure, block) : block,
    contentDOM: code,
    ignoreMutation: ({ target }) => figure.contains(target),
    stopEvent: ({ target }) => figure.contains(target),
    update({ type, attrs, textContent }) {
      if (type !== node.type || attrs.language !== language) return false;
      if (isDiagram && textContent !== shownText) {
        shownText = textContent;
        clearTimeout(timer);
        timer = setTimeout(draw, DRAWING_PAUSE_MS, textContent);
      }
      return true;
    },
  };
}

export const codeBlock = CodeBlock.extend({
  addAttributes: () => ({ language: { default: "", rendered: false, parseHTML: ({ dataset }) => dataset.language } }),
  renderHTML: ({ node }) => ["pre", { "data-language": node.attrs.language }, ["code", 0]],
  addNodeView: () => buildView,
});
