// Writes the text of a paragraph, a heading or a cell as Markdown. It takes the plainest spelling that reads back as
// the same text, so `order_id` and `C:\data` get no escapes, and nothing that is typed turns into markup.

import { buildNodes, listTexts, parse } from "./reading.js";

const SIGNS = { bold: "**", italic: "*", strike: "~~" };
const TAGS = { bold: "strong", italic: "em", strike: "s" };
const MARKUP = /[\\`*~[\]<]|&(?=#?\w+;)|(?<![\p{L}\d])_|_(?![\p{L}\d])|(?<=^\s*)[#>+=|-]|(?<=^\s*\d+)[.)]|#(?=\s*$)/gu;

const encode = (character) => `&#${character.charCodeAt(0)};`;
const PLAIN = { escape: (text) => text, usesBareLinks: true };
const ESCAPED = { escape: (text) => text.replace(MARKUP, "\\$&") };
// Signs next to punctuation are no emphasis, and a path has no escapes. Entities and tags hold everywhere.
const ENCODED = { escape: (text) => text.replace(/[!#&*+<=>[\\\]_`|~]|(?<=^\s*\d*)[-.)]/g, encode), usesTags: true };

// How a text stands in each of its places, for reading it back.
const SURROUNDINGS = {
  paragraph: (text) => text,
  item: (text) => `- ${text.replaceAll("\n", "\n  ")}`,
  task: (text) => `- [ ] ${text.replaceAll("\n", "\n  ")}`,
  heading: (text) => `# ${text}`,
  cell: (text) => `| ${escapeBars(text)} |\n| - |`,
};

export const escapeBars = (text) => text.replaceAll("|", "\\|");

const isBlank = (node) => node.type.name === "hardBreak" || (node.isText && !node.text.trim());

function trimBreaks(nodes) {
  const isContent = (node) => !isBlank(node);
  return nodes.slice(nodes.findIndex(isContent), nodes.findLastIndex(isContent) + 1);
}

function writeTarget(target, title) {
  const escapeSigns = (text, signs) => text.replace(signs, "\\$&");
  const escapedTarget = escapeSigns(target, /[\\<>]|&(?=#?\w+;)/g);
  const address = /[\s()]/.test(target) || !target ? `<${escapedTarget}>` : escapedTarget;
  return title ? `(${address} "${escapeSigns(title, /[\\"&]/g)}")` : `(${address})`;
}

function writeCode(code) {
  const longestRun = Math.max(0, ...(code.match(/`+/g) ?? []).map((run) => run.length));
  const fence = "`".repeat(longestRun + 1);
  const padding = /^`|`$|^ .*\S.* $/.test(code) ? " " : "";
  return fence + padding + code + padding + fence;
}

function writeLeaf(node, spelling) {
  const { src, alt, title } = node.attrs;
  if (node.type.name === "image") return `![${spelling.escape(alt ?? "")}]${writeTarget(src, title)}`;
  if (node.type.name === "hardBreak") return spelling.hasLines && !spelling.usesTags ? "\\\n" : "<br>";
  const text = node.text.replaceAll("\n", " ");
  return node.marks.length ? writeCode(text) : spelling.escape(text);
}

function writeMark({ type, attrs }, nodes, spelling) {
  const [, before, text, after] = /^((?:\s|\\\n)*)(.*?)((?:\s|\\\n)*)$/s.exec(writeNodes(nodes, spelling));
  if (!text) return before;
  const tag = attrs.tag ?? (spelling.usesTags && TAGS[type.name]);
  if (tag) return `${before}<${tag}>${text}</${tag}>${after}`;
  if (type.name !== "link") return before + SIGNS[type.name] + text + SIGNS[type.name] + after;
  if (spelling.usesBareLinks && text === attrs.href && /^https?:/.test(text)) return `${before}<${text}>${after}`;
  return `${before}[${text}]${writeTarget(attrs.href, attrs.title)}${after}`;
}

// The mark that lasts longest goes outside, and code innermost.
function writeNodes(nodes, spelling) {
  let text = "";
  let start = 0;
  while (start < nodes.length) {
    let [outerMark, end] = [null, start];
    for (const mark of nodes[start].marks.filter(({ type }) => type.name !== "code")) {
      let markEnd = start;
      while (markEnd < nodes.length && mark.isInSet(nodes[markEnd].marks)) markEnd += 1;
      if (markEnd > end) [outerMark, end] = [mark, markEnd];
    }
    if (outerMark) {
      const innerNodes = nodes.slice(start, end).map((node) => node.mark(outerMark.removeFromSet(node.marks)));
      text += writeMark(outerMark, innerNodes, spelling);
    } else text += writeLeaf(nodes[start], spelling);
    start = Math.max(end, start + 1);
  }
  return text;
}

// Returns what a reader sees of a text. The number of spaces doesn't show, nor do marks on them.
function describe(nodes) {
  let description = "";
  for (const node of trimBreaks(nodes)) {
    const marks = JSON.stringify(node.marks.map((mark) => JSON.stringify(mark)).sort());
    if (node.type.name === "hardBreak") description += "\0";
    else if (!node.isText) description += JSON.stringify(node.attrs);
    else description += node.text.replace(/\S/gu, (character) => character + marks);
  }
  return description
    .replace(/\s*\0\s*/g, "\0")
    .replace(/\s+/g, " ")
    .trim();
}

export class InlineWriter {
  // For each text that was read or written: its Markdown, and the place for which that holds.
  #spellings = new WeakMap();

  constructor(definitions) {
    this.definitions = definitions;
  }

  // A text that nobody edits keeps the Markdown that it was read from, also within an edited list or table.
  remember(node, text) {
    this.#spellings.set(node, { text });
  }

  write(node, place) {
    const known = this.#spellings.get(node);
    if (known) known.place ??= place;
    if (known?.place === place) return known.text;
    const text = node.children.every(isBlank) ? "" : this.#chooseSpelling(node, place);
    this.#spellings.set(node, { text, place });
    return text;
  }

  #chooseSpelling(node, place) {
    const nodes = trimBreaks(node.children);
    const hasLines = place !== "heading" && place !== "cell";
    let text;
    for (const spelling of [PLAIN, ESCAPED, ENCODED]) {
      text = writeNodes(nodes, { ...spelling, hasLines }).trim();
      if (this.#readsBack(text, node, place)) break;
    }
    return text;
  }

  #readsBack(text, node, place) {
    const blocks = buildNodes(parse(SURROUNDINGS[place](text), this.definitions), node.type.schema);
    const texts = blocks.flatMap(listTexts);
    return texts.length === 1 && describe(texts[0].children) === describe(node.children);
  }
}
