// Writes a block of the editor as Markdown. Empty paragraphs are left out, because Markdown has none.

import { escapeBars } from "./inline-writing.js";
import { markdown, splitBlocks } from "./markdown.js";

const RULES = { left: ":---", center: ":---:", right: "---:" };
const OTHER_MARKERS = { "-": "*", "*": "-", "+": "-", ".": ")", ")": "." };

// Whether the second block still begins a block of its own when it follows the first after this gap.
export function staysApart(first, gap, second) {
  const tokens = [];
  markdown.block.parse(first + gap + second, markdown, {}, tokens);
  const line = (first + gap).split("\n").length - 1;
  return splitBlocks(tokens).some(({ lines }) => lines[0] === line);
}

// Two lists with the same marker would be read as one. `textAbove` is the Markdown of the block above.
export function writeBlock(node, inlineWriter, textAbove = "") {
  const { type, attrs } = node;
  switch (type.name) {
    case "paragraph":
      return inlineWriter.write(node, "paragraph");
    case "heading": {
      const text = inlineWriter.write(node, "heading").replaceAll("\n", " ");
      return text && `${"#".repeat(attrs.level)} ${text}`;
    }
    case "codeBlock":
      return writeFence(node.textContent, attrs.language ?? "");
    case "blockquote":
      return writeBlocks(node.children, inlineWriter, "\n\n")
        .replace(/^(?=.)/gm, " ")
        .replace(/^/gm, ">");
    case "horizontalRule":
      // Dashes would make a heading of a line above them.
      return "___";
    case "table":
      return writeTable(node, inlineWriter);
    case "bulletList":
    case "orderedList": {
      const list = writeList(node, inlineWriter, attrs.marker);
      const isJoined = textAbove && !staysApart(textAbove, "\n\n", list);
      return isJoined ? writeList(node, inlineWriter, OTHER_MARKERS[attrs.marker]) : list;
    }
    default:
      return node.textContent;
  }
}

function writeBlocks(nodes, inlineWriter, usualGap, firstText = "") {
  let [text, textAbove] = [firstText, firstText];
  for (const node of nodes) {
    const block = writeBlock(node, inlineWriter, textAbove);
    if (!block) continue;
    if (text) text += staysApart(textAbove, usualGap, block) ? usualGap : "\n\n";
    text += block;
    textAbove = block;
  }
  return text;
}

function writeFence(code, language) {
  const sign = language.includes("`") ? "~" : "`";
  let fence = sign.repeat(3);
  while (code.includes(fence)) fence += sign;
  return [fence + language, code, fence].filter(Boolean).join("\n");
}

function writeList({ children, attrs, type }, inlineWriter, marker) {
  const gap = attrs.isLoose ? "\n\n" : "\n";
  const items = children.map((item, index) => {
    const { isTicked } = item.attrs;
    let firstText = inlineWriter.write(item.firstChild, isTicked === null ? "item" : "task");
    if (firstText && isTicked !== null) firstText = `[${isTicked ? "x" : " "}] ${firstText}`;
    const text = writeBlocks(item.children.slice(1), inlineWriter, gap, firstText);
    const bullet = type.name === "orderedList" ? `${attrs.start + index}${marker}` : marker;
    return text ? `${bullet} ${text.replace(/\n(?=.)/g, `\n ${" ".repeat(bullet.length)}`)}` : bullet;
  });
  return items.join(gap);
}

function writeTable({ children: rows }, inlineWriter) {
  const writeCell = (cell) => escapeBars(inlineWriter.write(cell.firstChild, "cell"));
  const [head, ...body] = rows.map((row) => row.children.map(writeCell));
  const rule = rows[0].children.map(({ attrs }) => RULES[attrs.alignment] ?? "---");
  return [head, rule, ...body].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}
