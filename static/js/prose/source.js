// A Markdown text while it is edited. Each top-level block that nobody edits keeps its bytes, and so do the lines
// between blocks. A block that the editor couldn't write again as it reads is shown and edited as its source.

import { staysApart, writeBlock } from "./block-writing.js";
import { InlineWriter } from "./inline-writing.js";
import { markdown, splitBlocks } from "./markdown.js";
import { buildNodes, drawTokens, listTexts, parse } from "./reading.js";

const countCells = (row) => row.replace(/^[\s>]*\||\\\||\|\s*$/g, "").split("|").length;

// Markdown drops the cells beyond a table's columns.
function hasUndrawnCells(tokens, lines) {
  let width = 0;
  for (const { type, map } of tokens) {
    if (type === "table_open") width = 0;
    if (type === "th_open") width += 1;
    if (type === "tr_open" && width && countCells(lines[map[0]]) > width) return true;
  }
  return false;
}

export class Source {
  // The blocks as they were read: `node`, `text`, and the `gap` above it.
  #originals = [];
  #positions = new Map();
  #definitions = {};
  #inlineWriter = new InlineWriter(this.#definitions);
  #ending;

  // With `keepsLines`, each line of a paragraph stays a line, as people expect of pasted text.
  constructor(text, schema, { keepsLines = false } = {}) {
    const lines = text.split("\n");
    const lineStarts = [0];
    for (const line of lines) lineStarts.push(lineStarts.at(-1) + line.length + 1);
    let position = 0;
    for (const { tokens, lines: range } of splitBlocks(markdown.parse(text, this.#definitions))) {
      const start = lineStarts[range[0]];
      const blockText = text.slice(start, lineStarts[range[1]]).replace(/(?:\n[ \t]*)+$/, "");
      let node = hasUndrawnCells(tokens, lines) ? null : this.#readBlock(tokens, schema);
      if (!node) node = schema.node("sourceBlock", null, schema.text(blockText));
      else if (keepsLines) [node] = buildNodes(tokens, schema, { keepsLines });
      this.#positions.set(node, this.#originals.length);
      this.#originals.push({ node, text: blockText, gap: text.slice(position, start) });
      position = start + blockText.length;
    }
    this.#ending = text.slice(position);
    this.doc = schema.topNodeType.createAndFill(
      null,
      this.#originals.map(({ node }) => node),
    );
  }

  // Returns the node of a block, if writing that gives a block that reads the same.
  #readBlock(tokens, schema) {
    const [node, ...otherNodes] = buildNodes(tokens, schema);
    if (!node || otherNodes.length) return null;
    const inlineTokens = tokens.filter(({ type, content }) => type === "inline" && content);
    const texts = listTexts(node);
    if (texts.length === inlineTokens.length) {
      for (const [index, text] of texts.entries()) this.#inlineWriter.remember(text, inlineTokens[index].content);
    }
    const writtenTokens = parse(writeBlock(node, this.#inlineWriter), this.#definitions);
    return drawTokens(writtenTokens) === drawTokens(tokens) ? node : null;
  }

  // Returns the position of the original that a node still equals, or -1. Undoing builds equal nodes anew.
  #findOriginal(node, expectedIndex) {
    if (this.#positions.has(node)) return this.#positions.get(node);
    if (this.#originals[expectedIndex]?.node.eq(node)) return expectedIndex;
    return this.#originals.findIndex((original) => original.node.eq(node));
  }

  write(doc) {
    let text = "";
    let above = { index: -1, text: "" };
    for (const node of doc.children) {
      const expectedIndex = above.index + 1;
      const index = this.#findOriginal(node, expectedIndex);
      const block = { node, index: index < 0 ? expectedIndex : index, isOriginal: index >= 0 };
      block.text = block.isOriginal ? this.#originals[index].text : writeBlock(node, this.#inlineWriter, above.text);
      if (!block.text) continue;
      const gap = block.index === expectedIndex ? this.#originals[block.index]?.gap : undefined;
      if (!above.text) text = (gap ?? "") + block.text;
      else if (gap && above.isOriginal && block.isOriginal) text += gap + block.text;
      else text = text.slice(0, -above.text.length) + this.#join(above, gap, block);
      above = block;
    }
    return text + this.#ending;
  }

  // Returns the text of two blocks that have become neighbours. Next to each other, their own texts may read as one
  // block, as an open fence and a paragraph do. Then one of them is written anew.
  #join(above, originalGap, block) {
    if (originalGap && staysApart(above.text, originalGap, block.text)) return above.text + originalGap + block.text;
    if (!staysApart(above.text, "\n\n", block.text) && above.node.type.name === "codeBlock") {
      above.text = writeBlock(above.node, this.#inlineWriter);
    }
    if (!staysApart(above.text, "\n\n", block.text)) {
      block.text = writeBlock(block.node, this.#inlineWriter, above.text);
      block.isOriginal = false;
    }
    return `${above.text}\n\n${block.text}`;
  }
}
