// What prose can hold: as much as Markdown can, drawn with the classes that the document uses.

import * as tiptap from "../../vendor/tiptap/tiptap.js";
import { codeBlock } from "./code-blocks.js";
import { listNodes } from "./lists.js";
import { markdown } from "./markdown.js";
import { picture } from "./pictures.js";
import { tableNodes } from "./tables.js";

const HTML_MARKS = ["u", "del", "ins", "mark", "sub", "sup", "kbd"];

// The document draws all levels alike, below the note's own heading.
const heading = tiptap.Heading.extend({
  parseHTML: () => [{ tag: "[data-level]", getAttrs: ({ dataset }) => ({ level: Number(dataset.level) }) }],
  renderHTML: ({ node }) => ["h4", { "data-level": node.attrs.level }, 0],
});

// Text that is typed after a link isn't part of it. But a word that is typed over a link's text keeps the link.
function keepOvertypedLinks() {
  let typed = {};
  const handleTextInput = (view, from, to, text) => {
    const { doc, schema, tr } = view.state;
    const goesOn = from === to && from === typed.end && doc === typed.doc && text.trim();
    const marks = doc.nodeAt(goesOn ? from - 1 : from)?.marks ?? [];
    const link = schema.marks.link.isInSet(marks);
    if (!link || !(goesOn || (from < to && link.isInSet(doc.nodeAt(to - 1)?.marks ?? [])))) return false;
    view.dispatch(tr.replaceWith(from, to, schema.text(text, marks)));
    view.dispatch(view.state.tr.setSelection(tiptap.TextSelection.create(view.state.doc, from + text.length)));
    typed = { end: from + text.length, doc: view.state.doc };
    return true;
  };
  return new tiptap.Plugin({ props: { handleTextInput } });
}

const link = tiptap.Link.extend({
  inclusive: false,
  addAttributes: () => ({
    href: { parseHTML: (element) => element.getAttribute("href") },
    title: { default: null, parseHTML: (element) => element.getAttribute("title") },
  }),
  renderHTML: ({ HTMLAttributes }) => ["a", HTMLAttributes, 0],
  addProseMirrorPlugins() {
    return [...this.parent(), keepOvertypedLinks()];
  },
}).configure({
  openOnClick: false,
  isAllowedUri: (target) => markdown.validateLink(target),
  // A field such as order.id looks like a domain.
  shouldAutoLink: (text) => /^https?:\/\//.test(text),
});

// Markdown has no signs for these, so they come and go as tags.
const htmlMark = tiptap.Mark.create({
  name: "htmlMark",
  excludes: "",
  addAttributes: () => ({ tag: { rendered: false, parseHTML: (element) => element.localName } }),
  parseHTML: () => HTML_MARKS.map((tag) => ({ tag, priority: 60 })),
  renderHTML: ({ mark }) => [mark.attrs.tag, 0],
});

// Tiptap's own shortcuts would also take the signs out of `2 * 3 * 4`, `*.csv or *.xml` and `__typename__`.
function withShortcut(mark, signs) {
  const fence = signs.replaceAll("*", "\\*");
  const find = new RegExp(String.raw`(?:^|\s)(${fence}(\p{L}(?:[^*~]*[^*~\s])?|\d[^*~]*\p{L})${fence})$`, "u");
  return mark.extend({
    addInputRules() {
      return [tiptap.markInputRule({ find, type: this.type })];
    },
  });
}

const sourceBlock = tiptap.Node.create({
  name: "sourceBlock",
  group: "block",
  content: "text*",
  marks: "",
  code: true,
  isolating: true,
  parseHTML: () => [{ tag: "pre.is-source", preserveWhitespace: "full", priority: 60 }],
  renderHTML: () => ["pre", { class: "code is-source" }, 0],
});

export const nodes = [
  ...[tiptap.Document, tiptap.Paragraph, tiptap.Text, tiptap.HardBreak, tiptap.Blockquote, tiptap.HorizontalRule],
  ...[heading, codeBlock, sourceBlock, picture, ...listNodes, ...tableNodes],
  ...[link, withShortcut(tiptap.Bold, "**"), withShortcut(tiptap.Italic, "*"), withShortcut(tiptap.Strike, "~~")],
  ...[htmlMark, tiptap.Code.extend({ excludes: "code" })],
];
