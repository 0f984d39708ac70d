// Tables as Markdown has them: the first row is the head, and a cell is one paragraph.

import { Plugin, Table, TableCell, TableHeader, TableRow, TextSelection } from "../../vendor/tiptap/tiptap.js";

const cellShape = {
  content: "paragraph",
  addAttributes: () => ({
    colspan: { default: 1, rendered: false },
    rowspan: { default: 1, rendered: false },
    colwidth: { default: null, rendered: false },
    alignment: { default: null, rendered: false, parseHTML: ({ dataset }) => dataset.alignment },
  }),
};

// Rows are added, deleted and pasted anywhere, so the head is found anew after each change.
function markHeads(transactions, _, { doc, tr, schema }) {
  if (!transactions.some(({ docChanged }) => docChanged)) return null;
  doc.descendants((node, position, _parent, index) => {
    if (node.type.name !== "tableRow") return !node.isTextblock;
    const type = index === 0 ? schema.nodes.tableHeader : schema.nodes.tableCell;
    node.forEach((cell, offset) => {
      if (cell.type !== type) tr.setNodeMarkup(position + 1 + offset, type, cell.attrs);
    });
    return false;
  });
  return tr.docChanged ? tr : null;
}

function goTo(editor, position) {
  const { tr } = editor.state;
  editor.view.dispatch(tr.setSelection(TextSelection.near(tr.doc.resolve(position))).scrollIntoView());
}

// Enter goes to the cell below. After the last row it begins a new one, and from an empty last row it leaves the table.
function goDown({ editor }) {
  const { $from } = editor.state.selection;
  if ($from.depth < 4 || $from.node(-2).type.name !== "tableRow") return false;
  const [row, table, rowEnd] = [$from.node(-2), $from.node(-3), $from.after(-2)];
  const nextRow = table.maybeChild($from.index(-3) + 1);
  if (nextRow) {
    let position = rowEnd + 1;
    for (const cell of nextRow.children.slice(0, $from.index(-2))) position += cell.nodeSize;
    goTo(editor, position);
  } else if (table.childCount > 1 && row.children.every((cell) => !cell.firstChild.content.size)) {
    const [{ tr }, paragraph] = [editor.state, editor.schema.node("paragraph")];
    if (!tr.doc.nodeAt(rowEnd + 1)?.eq(paragraph)) tr.insert(rowEnd + 1, paragraph);
    editor.view.dispatch(tr.delete($from.before(-2), rowEnd));
    goTo(editor, $from.before(-2) + 1);
  } else {
    editor.commands.addRowAfter();
    goTo(editor, rowEnd + 1);
  }
  return true;
}

const table = Table.extend({
  priority: 102,
  renderHTML: () => ["div", { class: "table-wrap" }, ["table", { class: "table" }, ["tbody", 0]]],
  addKeyboardShortcuts() {
    return { ...this.parent(), Enter: goDown };
  },
  addProseMirrorPlugins() {
    return [...this.parent(), new Plugin({ appendTransaction: markHeads })];
  },
}).configure({ View: null });

export const tableNodes = [table, TableRow, TableHeader.extend(cellShape), TableCell.extend(cellShape)];
