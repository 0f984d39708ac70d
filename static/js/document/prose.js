// What is pasted into Markdown: text with its structure, and pictures. Plain text arrives at once, so none is lost.

import { connection } from "./connection.js";
import { controls } from "./controls.js";
import { editQueue } from "./edit-queue.js";
import { fields } from "./fields.js";
import { pastedHtml } from "./pasted-html.js";
import { documentPage } from "./reading.js";
import { remark } from "./remarks.js";
import { syncing } from "./syncing.js";

export const prose = {
  STRUCTURE: "table, li, h1, h2, h3, h4, h5, h6, a[href], b, strong, i, em, img, code, [data-style*=mso-list]",
  // A promise while the registry converts or stores something.
  pasting: null,

  async send(content) {
    const request = connection.request(`${documentPage.root.dataset.url}paste/`, content);
    // Whoever waits goes on after the field has got the reply.
    const pasting = Promise.all([this.pasting, request])
      .then(() => new Promise((resolve) => setTimeout(resolve)))
      .then(() => {
        if (this.pasting === pasting) this.pasting = null;
      });
    this.pasting = pasting;
    return request;
  },

  async addPictures(textarea, files) {
    const content = new FormData();
    for (const file of files) {
      const name = `picture-${editQueue.createKey().slice(0, 8)}.${/\/(\w+)/.exec(file.type)[1]}`;
      content.append("file", file, name);
      controls.replaceText(textarea, `![](${name})\n`);
    }
    const reply = await this.send(content);
    if (reply.state) remark(`The picture was not attached. ${reply.message}`);
    else syncing.ask("news");
  },

  async pasteHtml(textarea, html, plainText) {
    const start = textarea.selectionStart;
    const place = textarea.closest("[data-place]")?.dataset.place;
    controls.replaceText(textarea, plainText);
    const content = new FormData();
    content.append("html", html);
    const { markdown, remarks, message } = await this.send(content);
    const value = !textarea.isConnected && place && fields.find(place);
    const entry = value ? fields.open(value) : textarea;
    if (!markdown || !entry.isConnected || !entry.value.startsWith(plainText, start)) {
      remark(`Pasted as plain text. ${message ?? ""}`);
      syncing.refresh();
      return;
    }
    const { selectionStart, selectionEnd } = entry;
    const end = start + plainText.length;
    const text = /\n|^#/.test(markdown) ? this.setApart(markdown, entry.value.slice(0, start)) : markdown;
    controls.replaceText(entry, text, start, end);
    const follow = (position) => (position < end ? position : position + text.length - plainText.length);
    entry.setSelectionRange(follow(selectionStart), follow(selectionEnd));
    remark(remarks.join(" "));
  },

  // A table or a list needs empty lines around it.
  setApart(markdown, textBefore) {
    const breaks = textBefore ? "\n\n".slice(/\n*$/.exec(textBefore.slice(-2))[0].length) : "";
    return `${breaks}${markdown}\n\n`;
  },

  // Word also offers a picture of the copied text, so text comes first.
  receive(event, transfer) {
    if (!event.target.matches?.("[data-prose]")) return;
    const plainText = transfer.getData("text/plain").replace(/\r\n?/g, "\n").trim();
    const html = event.type === "paste" ? transfer.getData("text/html") : "";
    const pictures = [...transfer.files].filter(({ type }) => type.startsWith("image/"));
    if (pictures.length && !(html && plainText)) this.addPictures(event.target, pictures);
    else if (pastedHtml.parse(html).querySelector(this.STRUCTURE)) this.pasteHtml(event.target, html, plainText);
    else return;
    event.preventDefault();
  },
};

document.addEventListener("paste", (event) => prose.receive(event, event.clipboardData));
document.addEventListener("drop", (event) => prose.receive(event, event.dataTransfer));
