// Builds the editor's nodes from Markdown.

import { NodeParser } from "../../vendor/tiptap/tiptap.js";
import { isEditable, markdown } from "./markdown.js";

// `definitions` is the parser's environment, with the targets of links such as [1] that the whole text defines.
export const parse = (text, definitions) => markdown.parse(text, { references: { ...definitions.references } });

export const drawTokens = (tokens, options = {}) => markdown.renderer.render(tokens, markdown.options, options);

// Returns the nodes of these tokens, or none if the editor can't hold them.
export function buildNodes(tokens, schema, options) {
  if (!tokens.every(isEditable)) return [];
  const template = document.createElement("template");
  template.innerHTML = drawTokens(tokens, options);
  for (const code of template.content.querySelectorAll("code")) code.style.whiteSpace = "pre";
  return NodeParser.fromSchema(schema).parse(template.content).children;
}

// Returns the paragraphs, headings and cells' paragraphs in and of a node that have content, in their order.
export function listTexts(node) {
  if (!node.isTextblock) return node.children.flatMap(listTexts);
  return node.content.size && !node.type.spec.code ? [node] : [];
}
