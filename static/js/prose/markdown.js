// Markdown as the server reads it (registry/design/note_markup.py), drawn as the HTML from which the editor builds its
// nodes. tests/e2e/test_prose_source.py compares the two readings.

import { MarkdownIt } from "../../vendor/tiptap/tiptap.js";

const LETTER = String.raw`\p{L}\p{N}`;
const WORD = `${LETTER}_`;
const NAME = String.raw`(?:[^\s\\<>|"\x60\[\]]|<[${WORD}]+>|\[[${WORD}]+\])`;
const compile = (pattern) => new RegExp(pattern, "uy");
const URL_AFTER_SCHEME = compile(String.raw`://(?:(?!&#?[${WORD}]+;)[${WORD}\-.~:/?#@!$&'()*+,;=%])*`);
const PATH_ROOT = compile(String.raw`(?<=(?<![${LETTER}])[A-Za-z]:|%[${WORD}]+%|(?<![^\s(\[*_])\.\.?)`);
const SERVER = compile(String.raw`\\\\(?:[${WORD}.$@\-]{2,}|[.?])(?=\\(?!\\))`);
const FOLDERS = compile(String.raw`(?:\\(?!\\)(?:${NAME}+(?: [${WORD}()&.\-]+){1,4}(?=\\)|${NAME}*))+`);
const RELATIVE_FOLDERS = compile(String.raw`\\[${LETTER}][${WORD}.\-]+(?:\\(?!\\)${NAME}*)+`);
const CLOSING_MARKS = /[_*~.,;:!?)']+$/;
const TICK = /^\[([ xX])\][ \t]+/;
// The tags without attributes for which the editor has a node or a mark.
const EDITABLE_TAG = /^<\/?(?:br|strong|b|em|i|s|code|u|del|ins|mark|sub|sup|kbd)\s*\/?>$/i;

// Returns where a match that begins at `start` ends, or nothing.
function findEnd(pattern, { src, posMax }, start) {
  pattern.lastIndex = start;
  return pattern.test(src.slice(0, posMax)) ? pattern.lastIndex : undefined;
}

function keepText(state, end, isSilent) {
  if (end === undefined) return false;
  const text = state.src.slice(state.pos, end).replace(CLOSING_MARKS, "");
  if (!isSilent) state.pending += text;
  state.pos += text.length;
  return true;
}

// A Windows path has no escapes.
function readPath(state, isSilent) {
  if (state.src[state.pos] !== "\\") return false;
  const rootEnd = findEnd(SERVER, state, state.pos) ?? findEnd(PATH_ROOT, state, state.pos);
  const end = rootEnd === undefined ? findEnd(RELATIVE_FOLDERS, state, state.pos) : findEnd(FOLDERS, state, rootEnd);
  return keepText(state, end, isSilent);
}

// A URL has no emphasis.
function readUrl(state, isSilent) {
  return keepText(state, findEnd(URL_AFTER_SCHEME, state, state.pos), isSilent);
}

// Puts into attributes what an edited block must keep, although its drawing doesn't show it.
function describeBlocks({ tokens }) {
  const openLists = [];
  for (const [index, token] of tokens.entries()) {
    if (token.type.endsWith("_list_open")) {
      token.attrSet("data-marker", token.markup);
      openLists.push(token);
    } else if (token.type.endsWith("_list_close")) openLists.pop();
    else if (token.type === "heading_open") token.attrSet("data-level", token.tag[1]);
    else if (token.attrGet("style")) token.attrs = [["data-alignment", token.attrGet("style").split(":")[1]]];
    else if (token.type === "paragraph_open" && token.level === openLists.at(-1)?.level + 2) {
      if (!token.hidden) openLists.at(-1).attrSet("data-loose", "");
      const [item, inline] = [tokens[index - 1], tokens[index + 1]];
      const tick = item.type === "list_item_open" && TICK.exec(inline.content);
      if (tick) {
        item.attrSet("data-ticked", String(tick[1] !== " "));
        inline.content = inline.content.slice(tick[0].length);
      }
    }
    if (token.type.startsWith("paragraph_")) token.hidden = false;
  }
}

// A comment, or a placeholder such as <token>, is shown as text.
function isText(tag) {
  const name = /^<\/?([a-z][a-z\d-]*)/i.exec(tag)?.[1];
  return !name || name.includes("-") || document.createElement(name) instanceof HTMLUnknownElement;
}

export const markdown = new MarkdownIt("commonmark", { html: true })
  .enable(["table", "strikethrough"])
  .disable("strip_references");
const { escapeHtml, unescapeAll } = markdown.utils;
markdown.normalizeLink = (target) => target;
markdown.inline.ruler.before("escape", "path", readPath);
markdown.inline.ruler.before("emphasis", "url", readUrl);
markdown.core.ruler.before("inline", "describe_blocks", describeBlocks);

function drawCode(tokens, index) {
  const { info, content } = tokens[index];
  const code = escapeHtml(content.replace(/\n$/, ""));
  return `<pre data-language="${escapeHtml(unescapeAll(info).trim())}"><code>${code}</code></pre>`;
}

Object.assign(markdown.renderer.rules, {
  fence: drawCode,
  code_block: drawCode,
  softbreak: (_tokens, _index, _options, { keepsLines }) => (keepsLines ? "<br>" : " "),
  html_inline: (tokens, index) => (isText(tokens[index].content) ? escapeHtml : String)(tokens[index].content),
});

// Whether the editor has a node or a mark for everything in a token.
export function isEditable({ type, content, children }) {
  if (type === "html_inline") return isText(content) || EDITABLE_TAG.test(content);
  return type !== "html_block" && type !== "reference_definition" && (children ?? []).every(isEditable);
}

// Returns the top-level blocks, each with its tokens and the numbers of its first and its last line.
export function splitBlocks(tokens) {
  const blocks = [];
  for (const token of tokens) {
    if (token.level === 0 && token.nesting >= 0) blocks.push({ tokens: [], lines: token.map });
    blocks.at(-1).tokens.push(token);
  }
  return blocks;
}
