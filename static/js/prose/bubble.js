// The buttons above selected text, a link or the table that has the caret.

import { controls } from "../document/controls.js";
import { TABLE_COMMANDS } from "./commands.js";

const GAP = 6;

function buildButton(name, run) {
  return controls.create("button", { type: "button", tabIndex: -1, onclick: run }, name);
}

// People leave out "https://". A link to a heading, a record or an attachment has none.
function completeAddress(address) {
  return /^www\.|^[\w-]+(\.[\w-]+)+\/|^[\w.-]+\.(com|org|net|io)$/i.test(address) ? `https://${address}` : address;
}

export class Bubble {
  constructor(editor, element) {
    Object.assign(this, { editor, element });
    this.address = element.querySelector("input");
    const tableButtons = TABLE_COMMANDS.map(([name, run]) => buildButton(name, () => run(editor)));
    element.querySelector("[data-for=table]").append(...tableButtons);
    for (const button of element.querySelectorAll("[data-mark]")) {
      const { mark } = button.dataset;
      button.onclick = () => (mark === "link" ? this.askForAddress() : editor.commands.toggleMark(mark));
    }
    element.addEventListener("mousedown", (event) => event.target.closest("button") && event.preventDefault());
    this.address.addEventListener("keydown", (event) => this.handleAddressKey(event));
    this.address.addEventListener("blur", () => {
      this.isAsking = false;
      this.show("");
    });
  }

  askForAddress() {
    this.editor.commands.extendMarkRange("link");
    this.address.value = this.editor.getAttributes("link").href ?? "";
    this.isAsking = true;
    this.show("address");
    this.address.focus();
    this.address.select();
    return true;
  }

  // An empty address removes the link.
  handleAddressKey(event) {
    if (event.isComposing || !["Enter", "Escape", "Tab"].includes(event.key)) return;
    event.preventDefault();
    event.stopPropagation();
    const { editor } = this;
    const href = completeAddress(this.address.value.trim());
    editor.view.focus();
    if (event.key === "Escape") return;
    const { empty, to } = editor.state.selection;
    if (!href) editor.commands.unsetLink();
    else if (empty)
      editor.commands.insertContent({ type: "text", text: href, marks: [{ type: "link", attrs: { href } }] });
    else editor.chain().setLink({ href }).setTextSelection(to).run();
  }

  update() {
    const { editor } = this;
    const { selection } = editor.state;
    if (this.isAsking) return;
    const isText =
      !selection.empty && !selection.node && !selection.$anchorCell && !selection.$from.parent.type.spec.code;
    if (!editor.view.hasFocus()) this.show("");
    else if (isText || editor.isActive("link")) this.show("text");
    else this.show(editor.isActive("table") ? "table" : "");
  }

  show(subject) {
    const { editor, element } = this;
    element.hidden = !subject;
    if (!subject) return;
    for (const group of element.children) group.hidden = group.dataset.for !== subject;
    for (const button of element.querySelectorAll("[data-mark]"))
      button.ariaPressed = editor.isActive(button.dataset.mark);
    const { from } = editor.state.selection;
    const frame = element.parentElement.getBoundingClientRect();
    let { left, top } = editor.view.coordsAtPos(from);
    if (subject === "table") {
      const { node } = editor.view.domAtPos(from);
      const table = (node.closest ? node : node.parentElement).closest("table")?.getBoundingClientRect();
      if (table) [left, top] = [frame.right, table.top];
    }
    element.style.left = `${Math.max(Math.min(left, frame.right - element.offsetWidth) - frame.left, 0)}px`;
    element.style.top = `${top - frame.top - element.offsetHeight - GAP}px`;
  }
}
