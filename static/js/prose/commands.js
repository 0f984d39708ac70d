// What `/` offers at the start of a line, and what the buttons of a table do.

import { choiceList } from "../document/choice-list.js";
import { controls } from "../document/controls.js";
import { setTick } from "./lists.js";
import { addPictures } from "./pasting.js";

// Each shows by example how to go on.
const FIRST_SEQUENCE =
  "sequenceDiagram\n  First system->>Second system: Asks\n  Second system-->>First system: Answers";
const FIRST_FLOWCHART = "flowchart LR\n  a[First step] --> b[Second step]\n  b --> c[Third step]";

function beginDiagram(editor, text) {
  editor.chain().setCodeBlock({ language: "mermaid" }).insertContent({ type: "text", text }).run();
}

function beginList(editor, name, isTicked = null) {
  if (!editor.isActive(name)) editor.commands.toggleList(name, "listItem");
  editor.commands.command(({ tr }) => setTick(tr, () => isTicked));
}

function choosePictures(editor) {
  const input = controls.create("input", { type: "file", accept: "image/*", multiple: true });
  input.addEventListener("change", () => addPictures(editor, input.files));
  input.click();
}

// Each has its name, what it does, and other words that find it.
const BLOCKS = [
  ["Table", (editor) => editor.commands.insertTable({ rows: 2, cols: 3 }), "mapping"],
  ["List", (editor) => beginList(editor, "bulletList"), "bullets"],
  ["Numbered list", (editor) => beginList(editor, "orderedList"), "steps ordered"],
  ["Ticked list", (editor) => beginList(editor, "bulletList", false), "tasks todo to-do checklist checkbox"],
  ["Heading", (editor) => editor.commands.setHeading({ level: 2 }), "title h1 h2 h3"],
  ["Picture", choosePictures, "image screenshot"],
  ["Diagram of calls", (editor) => beginDiagram(editor, FIRST_SEQUENCE), "sequence mermaid"],
  ["Diagram of steps", (editor) => beginDiagram(editor, FIRST_FLOWCHART), "flowchart mermaid"],
  ["Code", (editor) => editor.commands.setCodeBlock(), "json"],
  ["Quote", (editor) => editor.commands.setBlockquote(), ""],
  ["Line", (editor) => editor.commands.setHorizontalRule(), "divider rule"],
];

export const TABLE_COMMANDS = [
  ["Add a row", (editor) => editor.commands.addRowAfter(), ""],
  ["Add a column", (editor) => editor.commands.addColumnAfter(), ""],
  ["Delete the row", (editor) => editor.commands.deleteRow(), "remove"],
  ["Delete the column", (editor) => editor.commands.deleteColumn(), "remove"],
  ["Delete the table", (editor) => editor.commands.deleteTable(), "remove"],
];

// Paths begin with a slash too. So it only counts where a line begins.
export function offerCommands(editor, typing) {
  const letters = /^\/([\p{L}\d -]*)$/u.exec(typing.readTextBefore())?.[1].toLowerCase();
  if (letters === undefined) return;
  const commands = editor.isActive("table") ? TABLE_COMMANDS : BLOCKS;
  const matches = commands.filter(([name, , words]) => ` ${name} ${words}`.toLowerCase().includes(` ${letters}`));
  const choices = matches.map(([name, run]) => ({
    content: [name],
    take() {
      typing.replaceBefore(letters.length + 1, "");
      run(editor);
    },
  }));
  choiceList.show(typing, "Insert", choices);
}
