// Pictures. A note refers to one by the name of an attachment, and the document's table of attachments has its address.

import { Node } from "../../vendor/tiptap/tiptap.js";
import { controls } from "../document/controls.js";
import { documentPage } from "../document/reading.js";
import { markdown } from "./markdown.js";

const readName = (address) => markdown.utils.lib.mdurl.decode(address.split(/[?#]/)[0], "").split("/").at(-1);

// Returns nothing for a picture on the web, which no signature would cover.
export function findAttachment(reference) {
  if (/^[a-z][a-z\d+.-]*:|^\/\//i.test(reference)) return undefined;
  const links = [...documentPage.root.querySelectorAll("[data-block='attachments'] a[href^='/attachments/']")];
  return links.find(({ pathname }) => readName(pathname) === readName(reference))?.href;
}

function buildView({ node: { attrs } }) {
  const src = findAttachment(attrs.src);
  if (src) return { dom: controls.create("img", { src, alt: attrs.alt ?? "" }) };
  return { dom: controls.create("span", { className: "soft" }, `[Picture: ${attrs.alt || attrs.src}]`) };
}

const readAttribute = (name) => ({ default: null, parseHTML: (element) => element.getAttribute(name) });

export const picture = Node.create({
  name: "image",
  group: "inline",
  inline: true,
  draggable: true,
  addAttributes: () => ({ src: readAttribute("src"), alt: readAttribute("alt"), title: readAttribute("title") }),
  parseHTML: () => [{ tag: "img[src]" }],
  renderHTML: ({ HTMLAttributes }) => ["img", HTMLAttributes],
  addNodeView: () => buildView,
});
