// The keyboard and the clipboard in an open block, and the help for the value that has the focus.

(() => {
  const ROW_KEYS = { ArrowUp: "up", ArrowDown: "down", Enter: "insert", "+ArrowDown": "copy", "+Backspace": "delete" };

  const findEntry = (element) => element.closest?.(".code-field")?.firstElementChild ?? element.closest?.(".entry");

  // Tab leaves a table at the first cell of its empty last row.
  function listTabStops(editor, entry) {
    return editor.listEntries().filter((stop) => {
      const cells = [...(stop.closest("tr:last-child")?.querySelectorAll(".entry") ?? [stop])];
      return stop === entry || stop === cells[0] || cells.some((cell) => cell.value);
    });
  }

  function goToNeighbour(editor, entry, step) {
    const stops = listTabStops(editor, entry);
    const neighbour = stops[stops.indexOf(entry) + step];
    if (neighbour) editor.focus(neighbour.name).scrollIntoView({ block: "nearest" });
    return neighbour !== undefined;
  }

  function goToBlock(block, step) {
    const blocks = [...document.querySelectorAll(".doc-block:has(.value, .block-form, .add-line > textarea)")];
    const next = blocks[blocks.indexOf(block) + step];
    const line = next?.querySelector(".add-line > textarea");
    if (!next) document.querySelector("#draft-bar .is-main, #document").focus();
    else if (line) line.focus();
    else writing.open(next, "", (editor) => editor.focus(listTabStops(editor).at(step > 0 ? 0 : -1)?.name));
  }

  function handleTab(editor, entry, step) {
    // A save may bring the next value: another empty row, or a field that a choice asks for.
    const endsTable =
      step > 0 && entry === editor.listEntries().findLast((stop) => stop.closest("table")?.contains(entry));
    const mayGrow = editor.isEdited && (endsTable || (entry.options && !entry.closest("table")));
    if (!mayGrow && goToNeighbour(editor, entry, step)) return;
    writing.moveFocus(async () => {
      if (editor.isEdited) await editor.save();
      if (goToNeighbour(editor, entry, step)) return;
      const button = step > 0 && editor.block.querySelector(".is-offer button, .block-clash input, [type=file]");
      if (button) button.focus();
      else goToBlock(editor.block, step);
    });
  }

  function goToCell(editor, entry, rowStep) {
    const cell = entry.closest("td");
    const row = cell.parentElement;
    const target = row.parentElement.rows[row.sectionRowIndex + rowStep]?.cells[cell.cellIndex].querySelector(".entry");
    if (target) editor.focus(target.name).scrollIntoView({ block: "nearest" });
    return Boolean(target);
  }

  function handleCellKey(editor, entry, key) {
    if (key === "Enter" && !goToCell(editor, entry, 1)) {
      writing.moveFocus(async () => {
        await editor.save();
        const newRow = entry.closest("tr").nextElementSibling;
        if (newRow) editor.focus(newRow.dataset.row);
        else writing.finish(editor);
      });
    }
    if (key === "Enter") return true;
    if (key === "ArrowRight" && entry.selectionStart === entry.value.length) return goToNeighbour(editor, entry, 1);
    if (key === "ArrowLeft" && entry.selectionEnd === 0) return goToNeighbour(editor, entry, -1);
    const rowStep = { ArrowUp: -1, ArrowDown: 1 }[key];
    return Boolean(rowStep) && entry.matches("input:not([list])") && goToCell(editor, entry, rowStep);
  }

  function handleAltKey(editor, event) {
    const verb = ROW_KEYS[(event.shiftKey ? "+" : "") + event.key];
    const row = event.target.closest("[data-row]");
    if (event.code === "KeyA")
      editor.form.querySelector(".block-foot :is(summary, button:not(.without-script))").focus();
    else if (event.code === "KeyZ" && editor.form.elements.undo) writing.act(editor, { act: "undo" });
    else if (verb && row && !event.target.matches("select, .code-field *"))
      writing.act(editor, { act: `${verb}:${row.dataset.row}` });
    else return false;
    return true;
  }

  // Returns whether the key was used.
  function handleBlockKey(editor, event) {
    const entry = findEntry(event.target);
    if ((event.ctrlKey || event.metaKey) && event.key === "s") connection.enqueue(() => editor.save());
    else if (event.ctrlKey || event.metaKey) return false;
    else if (event.altKey) return handleAltKey(editor, event);
    else if (event.key === "Escape") writing.finish(editor);
    else if (!entry || (entry.closest(".block-add") && event.key === "Tab")) return false;
    else if (event.key === "Tab") handleTab(editor, entry, event.shiftKey ? -1 : 1);
    else if (event.key === "Enter" && entry.matches("input:not(td *)")) writing.finish(editor);
    else return !event.shiftKey && !entry.options && entry.closest("td") && handleCellKey(editor, entry, event.key);
    return true;
  }

  function handleLineKey({ key, shiftKey, target }) {
    if (key === "Enter" && !shiftKey) target.form.requestSubmit();
    else if (key === "Tab" && !target.value && BlockEditor.open.size)
      goToBlock(target.closest(".doc-block"), shiftKey ? -1 : 1);
    else return false;
    return true;
  }

  document.addEventListener(
    "keydown",
    (event) => {
      if (event.isComposing || !event.key) return;
      const editor = event.target.closest(".block-form") && BlockEditor.find(event.target);
      let wasUsed = writing.holdKey(event);
      if (!wasUsed && editor) wasUsed = handleBlockKey(editor, event);
      else if (!wasUsed && event.target.matches(".add-line > textarea")) wasUsed = handleLineKey(event);
      if (!wasUsed) return;
      event.preventDefault();
      event.stopPropagation();
    },
    true,
  );

  document.addEventListener("paste", (event) => {
    const { target } = event;
    const editor = BlockEditor.find(target);
    const pasted = event.clipboardData.getData("text/plain");
    const entry = findEntry(document.activeElement);
    if (!editor || !entry) return;
    const hasLines = pasted.trim().includes("\n");
    if (entry.closest("td") && (pasted.includes("\t") || (hasLines && !entry.matches("textarea")))) {
      writing.act(editor, { act: `paste:${entry.name}`, pasted });
    } else if (entry.name.endsWith(".path") && /^\W*curl\b/i.test(pasted)) {
      // A one-line field would drop the command's line breaks.
      writing.act(editor, { act: "save", [entry.name]: pasted });
    } else return;
    event.preventDefault();
  });

  function showHelp() {
    const entry = findEntry(document.activeElement);
    const help = entry?.form.querySelector(".focus-help");
    if (help) help.textContent = entry.getAttribute("aria-description");
  }
  document.addEventListener("focusin", showHelp);
  showHelp();

  // A field that takes several names suggests the next one after a comma.
  function suggestNames({ target }) {
    if (!target.list || !BlockEditor.find(target)) return;
    const earlierNames = "takesSeveral" in target.dataset ? target.value.replace(/[^,]*$/, "") : "";
    for (const option of target.list.options) {
      option.dataset.name ??= option.value;
      option.value = `${earlierNames} ${option.dataset.name}`.trim();
    }
  }
  document.addEventListener("input", suggestNames);
  document.addEventListener("focusin", suggestNames);
})();
