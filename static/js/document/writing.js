// Click a value and type: opens and closes blocks, runs the document's buttons, and follows other people's saves.

globalThis.writing = {
  PAUSE_MS: 1500,
  LEAVING_MS: 200,
  POLL_MS: 8000,
  heldKeys: [],
  focusMoveCount: 0,

  // Keys that are pressed until `task` has placed the focus go to the control that has it then.
  moveFocus(task) {
    this.focusMoveCount += 1;
    return connection.enqueue(async () => {
      try {
        await task();
      } finally {
        this.focusMoveCount -= 1;
        this.replayKeys();
      }
    });
  },

  holdKey({ key, code, shiftKey, altKey, ctrlKey, metaKey }) {
    const isHeld =
      this.focusMoveCount > 0 && !ctrlKey && !metaKey && /^(.|Tab|Enter|Backspace|Escape|Arrow.*)$/u.test(key);
    if (isHeld) this.heldKeys.push({ key, code, shiftKey, altKey, cancelable: true });
    return isHeld;
  },

  replayKeys() {
    while (!this.focusMoveCount && this.heldKeys.length) {
      const press = this.heldKeys.shift();
      const control = document.activeElement;
      if (!control.dispatchEvent(new KeyboardEvent("keydown", press))) continue;
      if (press.key === "Backspace") document.execCommand("delete");
      else if (press.key === "Enter") document.execCommand("insertLineBreak");
      else if ([...press.key].length === 1) document.execCommand("insertText", false, press.key);
    }
  },

  // `address` names the value that gets the focus. It stays at its place in the window.
  open(block, address, choose = (editor) => editor.focus(address)) {
    const origin = block.querySelector(`[data-address="${address}"]`);
    const { id, dataset } = block;
    const { pointer } = dataset;
    this.moveFocus(async () => {
      const editor = BlockEditor.find(block);
      if (editor) {
        choose(editor);
        return;
      }
      await this.saveAll();
      const reply = await this.fetchForm(pointer, id);
      if (!reply.body) return;
      const top = origin?.isConnected && origin.getBoundingClientRect().top;
      const control = choose(new BlockEditor(BlockEditor.findBlock(reply), reply));
      if (top) documentPage.moveTo(control, top);
      control.scrollIntoView({ block: "nearest" });
    });
    return connection.enqueue(() => this.closeSaved(BlockEditor.find(document.activeElement)));
  },

  // After a rename or a move, the page's pointers or IDs are out of date.
  async fetchForm(pointer, id) {
    const request = (block) =>
      connection.request(`${documentPage.root.dataset.url}open/?${new URLSearchParams({ block })}`);
    let reply = await request(pointer);
    if (reply.state === "missing" || (reply.body && document.getElementById(reply.id)?.dataset.pointer !== pointer)) {
      const blockCount = document.querySelectorAll(".doc-block").length;
      await documentPage.redraw();
      const renamed = document.querySelectorAll(".doc-block").length === blockCount && document.getElementById(id);
      if (!reply.body && renamed) reply = await request(renamed.dataset.pointer);
    }
    if (!reply.body) connection.show(reply);
    return reply;
  },

  // Returns whether everything is saved.
  async saveAll() {
    for (const editor of BlockEditor.open) if (editor.isEdited) await editor.save();
    return !this.hasUnsavedText;
  },

  get hasUnsavedText() {
    return [...BlockEditor.open].some((editor) => editor.isUnsaved);
  },

  // A block with text that couldn't be saved stays open.
  async closeSaved(exception) {
    const editors = [...BlockEditor.open].filter((editor) => editor !== exception && !editor.isUnsaved);
    for (const editor of editors) editor.close();
    if (document.querySelector(".block-form[inert]")) await documentPage.redraw();
  },

  finish(editor) {
    return connection.enqueue(async () => {
      if (editor.isUnsaved) await editor.save();
      if (editor.isUnsaved) editor.form.querySelector(".is-offer button, [aria-invalid], .block-clash input")?.focus();
      else await this.leave(editor);
    });
  },

  async leave(editor) {
    editor.close();
    await documentPage.redraw();
    if (document.activeElement !== document.body) return;
    document.getElementById(editor.block.id)?.querySelector("[data-edits]")?.focus({ preventScroll: true });
  },

  act(editor, fields) {
    return this.moveFocus(async () => {
      await editor.save(fields);
      if (BlockEditor.open.has(editor)) return;
      await documentPage.redraw();
      document.querySelector("#draft-bar [data-command] button")?.focus();
    });
  },

  runCommand(form, button) {
    const body = new URLSearchParams(new FormData(form, button));
    const { action } = form;
    const blockId = form.closest(".doc-block")?.id;
    if (form.ariaBusy) return undefined;
    form.ariaBusy = "true";
    return this.moveFocus(async () => {
      await this.saveAll();
      await this.closeSaved();
      if (form.isConnected && form.matches(".add-line")) body.set("at", form.elements.at.value);
      const reply = await connection.request(action, body);
      form.ariaBusy = null;
      if (reply.state !== "saved") {
        if (form.matches(".add-line")) form.querySelector(".problem").textContent = reply.message;
        else connection.show(reply);
        return;
      }
      form.reset();
      form.querySelector("details")?.removeAttribute("open");
      BlockEditor.showState();
      if (reply.opens) await this.openNewItem(reply);
      else {
        await documentPage.redraw();
        document.getElementById(blockId)?.querySelector("[data-edits]")?.focus({ preventScroll: true });
      }
    });
  },

  async openNewItem({ opens, message }) {
    const reply = await this.fetchForm(opens);
    if (!reply.body) return;
    const editor = new BlockEditor(BlockEditor.findBlock(reply), reply);
    editor.form.querySelector(".form-remarks").textContent = message;
    const blank = opens.startsWith("notes") ? null : editor.form.querySelector(".is-blank");
    editor.focus(blank?.name).scrollIntoView({ block: "nearest" });
  },

  async followOthers() {
    await connection.enqueue(async () => {
      const state = await connection.poll();
      if (!state) return;
      const hasChanged = state !== documentPage.root.dataset.state;
      for (const editor of BlockEditor.open) {
        const isChoosing = editor.block.querySelector(".block-clash");
        const isBehind = editor.etag ? !state.endsWith(editor.etag) : hasChanged;
        if ((isBehind || editor.failureCount) && !isChoosing) await editor.save({}, { isTyping: true });
      }
      if (hasChanged || document.querySelector(".block-form[inert]")) await documentPage.redraw();
    });
  },

  restore({ body }) {
    return connection.enqueue(async () => {
      const reply = await connection.request(`${documentPage.root.dataset.url}save/`, new URLSearchParams(body));
      if (!reply.body) {
        connection.show(reply);
        return false;
      }
      await this.closeSaved();
      await documentPage.redraw();
      new BlockEditor(BlockEditor.findBlock(reply), reply).focus().scrollIntoView({ block: "center" });
      BlockEditor.showState();
      return true;
    });
  },

  goToNext(selector) {
    const places = [...document.querySelectorAll(`.document ${selector}`)];
    const next = places.find((place) => place.getBoundingClientRect().top > innerHeight / 2 + 16) ?? places[0];
    const target = this.lastSelector === selector ? next : places[0];
    this.lastSelector = selector;
    target?.scrollIntoView({ block: "center", behavior: "instant" });
    if (target?.matches(".value")) target.click();
    else target?.focus({ preventScroll: true });
  },

  // A finding in source code names its line and column.
  goToPosition(link) {
    const [line, column] = link.dataset.at.split(":").map(Number);
    const address = link.closest("[data-about]").dataset.about;
    this.open(link.closest(".doc-block"), address, (editor) => {
      const code = editor.focus(address);
      const start = code.value.split("\n", line - 1).reduce((length, text) => length + text.length + 1, column - 1);
      code.setSelectionRange(start, start + /^\w+|^.?/.exec(code.value.slice(start))[0].length);
      return code;
    });
  },

  handleLink(link, event) {
    const { dataset } = link;
    const staysOnPage = link.hash && link.pathname === location.pathname;
    if ("edits" in dataset) this.open(link.closest(".doc-block"), dataset.edits);
    else if ("at" in dataset) this.goToPosition(link);
    else if ("next" in dataset) this.goToNext(dataset.next);
    else if ("drops" in dataset) {
      const editor = BlockEditor.find(link);
      connection.enqueue(() => this.leave(editor)).then(BlockEditor.showState);
    } else if (
      this.hasUnsavedText &&
      !staysOnPage &&
      !link.target &&
      !link.matches("[data-submits], [data-comments-on], [data-cancels], [data-unfolds]")
    ) {
      connection.enqueue(() => this.saveAll()).then(() => location.assign(link.href));
    } else return;
    event.preventDefault();
  },
};

document.addEventListener("click", (event) => {
  const { target } = event;
  if (!("sheet" in documentPage.root.dataset) || event.ctrlKey || event.metaKey || event.shiftKey) return;
  const link = target.closest("a[href]");
  if (link) writing.handleLink(link, event);
  if (link || !target.isConnected || !target.closest(".document")) return;
  if (target.closest(".is-open, form, summary, button") || !getSelection().isCollapsed) return;
  const value = target.closest(".value") ?? target.closest("td")?.querySelector(".value");
  if (value) writing.open(value.closest(".doc-block"), value.dataset.address);
  else connection.enqueue(() => writing.saveAll().then(() => writing.closeSaved()));
});

document.addEventListener("submit", (event) => {
  const { target: form, submitter } = event;
  if ("command" in form.dataset) writing.runCommand(form, submitter);
  else if (form.matches(".block-form") && submitter.value === "done") writing.finish(BlockEditor.find(form));
  else if (form.matches(".block-form")) writing.act(BlockEditor.find(form), { act: submitter.value });
  else if (writing.hasUnsavedText && form.method === "post") {
    // This form loads another page.
    connection.enqueue(() => writing.saveAll()).then((isSaved) => isSaved && form.requestSubmit(submitter));
  } else return;
  event.preventDefault();
});

document.addEventListener("input", ({ target }) => {
  const editor = BlockEditor.find(target);
  if (!editor || !target.id.startsWith("field-")) return;
  editor.keepInBrowser();
  if (!editor.failureCount) BlockEditor.showState();
  if (target.options) editor.schedule(writing.LEAVING_MS);
  else if (!("savedOnLeaving" in target.dataset)) editor.schedule(writing.PAUSE_MS);
});

document.addEventListener("focusout", ({ target }) => BlockEditor.find(target)?.schedule(writing.LEAVING_MS));

document.addEventListener("visibilitychange", () => {
  if (!document.hidden) writing.followOthers();
  else for (const editor of BlockEditor.open) editor.schedule(0);
});
addEventListener("online", () => writing.followOthers());
addEventListener("focus", () => connection.state in connection.TROUBLES && writing.followOthers());
addEventListener("pageshow", (event) => event.persisted && writing.followOthers());
addEventListener("beforeunload", (event) => {
  const hasTypedLine = document.querySelector(".add-line .entry:not(:placeholder-shown)");
  if (writing.hasUnsavedText || hasTypedLine) event.preventDefault();
});
setInterval(() => document.hidden || writing.followOthers(), writing.POLL_MS);

unsavedBlocks.offer((snapshot) => writing.restore(snapshot));
for (const form of document.querySelectorAll(".block-form")) {
  const editor = new BlockEditor(form.closest(".doc-block"));
  editor.focus(form.querySelector("[autofocus]")?.name).scrollIntoView({ block: "center", behavior: "instant" });
  history.replaceState(null, "", documentPage.root.dataset.url);
}
connection.poll();
