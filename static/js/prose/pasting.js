// What is pasted or dropped into prose. The registry converts formatted text and cells, as it does for an import, and
// attaches pictures. Without its answer, the plain text arrives.

import { Fragment, Slice, TextSelection } from "../../vendor/tiptap/tiptap.js";
import { editQueue } from "../document/edit-queue.js";
import { pastedHtml } from "../document/pasted-html.js";
import { pastes } from "../document/pastes.js";
import { remark } from "../document/remarks.js";
import { findAttachment } from "./pictures.js";
import { Source } from "./source.js";

const STRUCTURE = "table, li, h1, h2, h3, h4, h5, h6, a[href], b, strong, i, em, img, code, [data-style*=mso-list]";

// A single paragraph joins the text around it. A cell has only one, so several become its lines.
function buildSlice(doc, isInCell) {
  const { schema } = doc.type;
  if (doc.childCount === 1 && doc.firstChild.type.name === "paragraph") return new Slice(doc.firstChild.content, 0, 0);
  if (!isInCell || (doc.childCount === 1 && doc.firstChild.type.name === "table")) return new Slice(doc.content, 0, 0);
  const lines = [];
  doc.descendants((node) => {
    if (node.isTextblock) lines.push(schema.node("hardBreak"), ...node.children);
  });
  return new Slice(Fragment.from(lines.slice(1)), 0, 0);
}

function insertMarkdown(editor, text, options) {
  const { view } = editor;
  const slice = buildSlice(new Source(text, editor.schema, options).doc, editor.isActive("table"));
  // Cells that are pasted into a table fill its cells.
  const isTable = slice.content.firstChild?.type.name === "table" && editor.isActive("table");
  if (isTable && view.someProp("handlePaste", (handle) => handle(view, new ClipboardEvent("paste"), slice))) return;
  view.dispatch(view.state.tr.replaceSelection(slice).scrollIntoView());
}

function insertPlainText(editor, text) {
  if (text.includes("\n")) insertMarkdown(editor, text, { keepsLines: true });
  else editor.view.pasteText(text);
}

// Sends `content`, and calls `insert` with the reply at the place of the paste. Whoever has typed on keeps their caret.
function sendAndInsert(editor, content, insert) {
  let pastePlace = editor.state.selection;
  const follow = ({ transaction: { doc, mapping } }) => {
    pastePlace = pastePlace.empty
      ? TextSelection.near(doc.resolve(mapping.map(pastePlace.from, -1)))
      : pastePlace.map(doc, mapping);
  };
  editor.on("transaction", follow);
  return pastes.send(editor.view.dom, content, (reply) => {
    editor.off("transaction", follow);
    if (editor.isDestroyed) return remark("The field was closed before the paste arrived. Paste again.");
    const { selection, doc } = editor.state;
    const hasTypedOn = selection.from > pastePlace.to;
    editor.view.dispatch(editor.state.tr.setSelection(pastePlace));
    insert(reply);
    if (hasTypedOn) editor.commands.setTextSelection(selection.from + editor.state.doc.nodeSize - doc.nodeSize);
  });
}

// A picture keeps the name of its file, unless it would replace another. All pictures of a clipboard have one name.
function chooseName(file) {
  const [, stem, ending] = /^(.*?)(\.\w+)?$/.exec(file.name.replace(/[^\p{L}\d ._-]+/gu, "-"));
  const name = stem + (ending ?? `.${/\/(\w+)/.exec(file.type)[1]}`);
  if (stem !== "image" && !findAttachment(name)) return name;
  return name.replace(/(?=\.\w+$)/, `-${editQueue.createKey().slice(0, 8)}`);
}

export function addPictures(editor, files) {
  const content = new FormData();
  const pictures = [];
  for (const file of files) {
    const src = chooseName(file);
    content.append("file", file, src);
    pictures.push({ type: "image", attrs: { src, alt: file.name.replace(/^image\.\w+$|\.\w+$/, "") } });
  }
  sendAndInsert(editor, content, ({ state, message }) => {
    if (state) remark(`The picture was not attached. ${message}`);
    else editor.commands.insertContent(pictures);
  });
}

function convert(editor, html, plainText) {
  const content = new FormData();
  content.append(html ? "html" : "cells", html || plainText);
  sendAndInsert(editor, content, ({ markdown, remarks = [], message = "" }) => {
    if (markdown) insertMarkdown(editor, markdown);
    else if (plainText) insertPlainText(editor, plainText);
    remark(markdown ? remarks.join(" ") : `Pasted as plain text. ${message}`);
  });
}

// Returns whether the transfer was used. The editor itself takes what was copied from it, and what goes into code.
function receive(editor, transfer) {
  const plainText = transfer
    .getData("text/plain")
    .replace(/\r\n?/g, "\n")
    .replace(/^\n+|\n+$/g, "");
  const html = transfer.getData("text/html");
  const pictures = [...transfer.files].filter(({ type }) => type.startsWith("image/"));
  if (editor.state.selection.$from.parent.type.spec.code) editor.view.pasteText(plainText);
  else if (html.includes("data-pm-slice")) return false;
  // Word also offers a picture of the copied text, so text comes first.
  else if (pictures.length && !(html && plainText)) addPictures(editor, pictures);
  else if (pastedHtml.parse(html).querySelector(STRUCTURE)) convert(editor, html, plainText);
  else if (/\t.*\n.*\t/.test(plainText)) convert(editor, "", plainText);
  else if (plainText) insertPlainText(editor, plainText);
  return true;
}

export function handlePaste(editor, event) {
  const isUsed = receive(editor, event.clipboardData);
  if (isUsed) event.preventDefault();
  return isUsed;
}

export function handleDrop(editor, event) {
  const place = editor.view.posAtCoords({ left: event.clientX, top: event.clientY });
  if (editor.view.dragging || !place) return false;
  editor.commands.setTextSelection(place.pos);
  editor.view.focus();
  const isUsed = receive(editor, event.dataTransfer);
  if (isUsed) event.preventDefault();
  return isUsed;
}
