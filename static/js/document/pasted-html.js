// Reads the HTML on the clipboard.

export const pastedHtml = {
  MARK: "<!--clipboard-->",

  // Styles are renamed first, because the page's policy reports each one, even outside the page.
  parse(html) {
    const inertHtml = html.replace(/<style[\s\S]*?<\/style>|<base\b[^>]*>/gi, "").replace(/\sstyle=/gi, " data-style=");
    return new DOMParser().parseFromString(inertHtml, "text/html").body;
  },

  toPlainText(text) {
    return text.startsWith(this.MARK) ? this.parse(text.replace(/<\/t[dh]>/gi, " $&")).textContent : text;
  },

  // Returns the HTML of a table whose plain text has lost its rows, as it does where cells hold paragraphs.
  readTable(clipboard) {
    const html = clipboard.getData("text/html");
    const table = this.parse(html).querySelector("table");
    if (!table || table.querySelectorAll("td, th").length < 2) return "";
    const lines = clipboard.getData("text/plain").trim().split("\n");
    const hasSameRows = lines.length === table.rows.length && lines.every((line) => line.includes("\t"));
    return hasSameRows && !table.querySelector("th, [rowspan], [colspan]") ? "" : this.MARK + html;
  },
};
