// One open block. It saves while the user types, and takes over the answer without touching what was typed since.

globalThis.BlockEditor = class BlockEditor {
  static open = new Set();

  static find(element) {
    return [...BlockEditor.open].find((editor) => editor.block.contains(element));
  }

  // `reply` has the form. Without it, the page came with the block open.
  constructor(block, reply) {
    this.block = block;
    this.storageKey = unsavedBlocks.createKey();
    this.failureCount = 0;
    this.etag = reply?.etag;
    if (reply) block.firstElementChild.innerHTML = reply.body;
    block.classList.add("is-open");
    this.serverTexts = readEntries(block);
    BlockEditor.open.add(this);
    documentPage.keepUnfolded(block.dataset.pointer);
    this.keepInBrowser();
    document.dispatchEvent(new Event("document:drawn"));
  }

  get form() {
    return this.block.querySelector(".block-form");
  }

  get isEdited() {
    return listEdits(this.serverTexts, readEntries(this.block)).length > 0;
  }

  // The server offers to discard exactly when it couldn't save everything.
  get isUnsaved() {
    return this.isEdited || this.block.querySelector("[data-drops]") !== null;
  }

  listEntries() {
    return [...this.form.querySelectorAll(".entry")].filter((entry) => entry.checkVisibility());
  }

  // Returns the control that got the focus: the one with this address, or else the first within it.
  focus(address) {
    const entries = [...this.form.querySelectorAll(".entry")];
    const entry = entries.find(({ name }) => `${name}.`.startsWith(`${address}.`)) ?? this.listEntries()[0];
    if (entry?.closest(".block-add, .is-offered")) this.form.querySelector(".block-add").open = true;
    const control = entry ?? this.block.querySelector("[type=file], summary");
    control.focus({ preventScroll: true });
    if (control.matches("input.entry")) control.select();
    else if (control.matches("textarea:not([data-language])")) control.selectionStart = control.value.length;
    return control;
  }

  keepInBrowser() {
    const body = new URLSearchParams(new FormData(this.form));
    body.delete("csrfmiddlewaretoken");
    return unsavedBlocks.store(this.storageKey, this.isUnsaved && { title: this.form.ariaLabel, body: String(body) });
  }

  schedule(waitMs) {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => connection.enqueue(() => this.isEdited && this.save({}, { isTyping: true })), waitMs);
  }

  // Call it within a task of the connection. `fields` are sent with the form, such as the button's `act`.
  async save(fields = {}, { isTyping = false } = {}) {
    clearTimeout(this.timer);
    if (!BlockEditor.open.has(this)) return;
    const body = new URLSearchParams(new FormData(this.form));
    const sentTexts = readEntries(this.block);
    const focused = document.activeElement;
    if (isTyping && this.block.contains(focused) && "savedOnLeaving" in focused.dataset) {
      sentTexts.set(focused.name, this.serverTexts.get(focused.name));
      body.set(focused.name, sentTexts.get(focused.name));
    }
    body.set("focus", focused.name ?? "");
    for (const [name, text] of Object.entries(fields)) body.set(name, text);
    connection.show({ state: "saving", message: "Saving…" });
    const reply = await connection.request(this.form.action, body);
    if (reply.state === "deleted") this.close();
    else if (reply.body) await this.takeOver(reply, sentTexts, focused, Boolean(fields.act));
    else {
      this.handleFailure(reply, Boolean(fields.act));
      return;
    }
    BlockEditor.showState();
  }

  static showState() {
    const unsaved = [...BlockEditor.open].filter((editor) => editor.isUnsaved);
    const refused = unsaved.filter((editor) => !editor.isEdited).map((editor) => editor.form.ariaLabel);
    if (refused.length)
      connection.show({ state: "unsaved", message: `Not everything is saved: ${refused.join(", ")}` });
    else if (unsaved.length) connection.show({ state: "typing", message: "Not saved yet" });
    else connection.show({ state: "saved", message: "Saved" });
  }

  handleFailure(reply, wasButton) {
    let { message } = reply;
    if (!this.keepInBrowser())
      message = `${message.split(" Your text")[0]} The text is too long to be kept in this browser, so keep this page open.`;
    else if (wasButton && !this.isEdited && reply.state !== "refused")
      message = `Nothing was changed. ${message.split(". ")[0]}.`;
    connection.show({ state: reply.state, message });
    this.failureCount += 1;
    if (reply.state !== "refused") this.schedule(Math.min(1000 * 2 ** this.failureCount, 60000));
  }

  async takeOver(reply, sentTexts, focused, wasButton) {
    this.failureCount = 0;
    const edits = listEdits(sentTexts, readEntries(this.block));
    if (edits.length && reply.sent_base && reply.was_merged && !wasButton) {
      // The answer has other people's changes, which the newer text doesn't know. The next save merges both.
      this.form.elements.base.value = reply.sent_base;
      this.serverTexts = sentTexts;
      return;
    }
    const hasKeptFocus = document.activeElement === focused && this.block.contains(focused);
    const focusedName = focused.name;
    const hasMoved = reply.id !== this.block.id;
    if (hasMoved) await this.moveTo(reply);
    this.etag = reply.etag;
    this.block.dataset.pointer = reply.pointer;
    documentPage.keepUnfolded(reply.pointer);
    documentPage.holdStill(() => this.morph(reply, edits));
    if (hasKeptFocus && (hasMoved || wasButton || (reply.focus && reply.focus !== focusedName))) {
      this.focus(reply.focus).scrollIntoView({ block: "nearest" });
    }
    this.keepInBrowser();
    if (reply.is_draft && !documentPage.root.dataset.state.startsWith("draft")) await documentPage.redraw();
  }

  async moveTo(reply) {
    this.block.classList.remove("is-open");
    await documentPage.redraw();
    this.block = BlockEditor.findBlock(reply);
    this.block.firstElementChild.innerHTML = reply.body;
    this.block.classList.add("is-open");
  }

  // A block that the page doesn't have, because someone deleted it, gets a place at the top.
  static findBlock({ id, pointer }) {
    const existing = document.getElementById(id);
    if (existing?.dataset.pointer === pointer && !existing.matches(".is-open")) return existing;
    const block = Object.assign(document.createElement("div"), { id, className: "doc-block" });
    block.dataset.pointer = pointer;
    block.innerHTML = '<div class="block-body"></div><div class="block-margin block-remarks"></div>';
    document.getElementById("document").prepend(block);
    return block;
  }

  morph(reply, edits) {
    const fresh = this.block.firstElementChild.cloneNode();
    fresh.innerHTML = reply.body;
    this.serverTexts = readEntries(fresh);
    const { elements } = fresh.querySelector(".block-form");
    for (const [name, text] of edits) if (elements[name]) setInitialText(elements[name], text);
    // A remark stays until the next one, because it may name what a paste left out.
    fresh.querySelector(".form-remarks").textContent ||=
      this.block.querySelector(".form-remarks:not(:has(+ .block-clash))")?.textContent ?? "";
    for (const code of this.form.querySelectorAll(".code-field > textarea")) {
      const text = elements[code.name]?.value ?? code.value;
      if (code.value !== text) code.value = text;
    }
    for (const control of fresh.querySelectorAll("[autofocus]")) control.autofocus = false;
    documentPage.morph(this.block.firstElementChild, fresh, ".code-field");
    const remarks = this.block.querySelector(".block-remarks");
    documentPage.morph(remarks, Object.assign(remarks.cloneNode(), { innerHTML: reply.margin }));
  }

  // The next redraw shows the block for reading.
  close() {
    clearTimeout(this.timer);
    unsavedBlocks.store(this.storageKey);
    BlockEditor.open.delete(this);
    this.block.classList.remove("is-open");
    this.form.inert = true;
  }
};

function readEntries(block) {
  return new Map([...block.querySelectorAll(".entry[id^='field-']")].map((entry) => [entry.name, entry.value]));
}

function listEdits(earlierTexts, texts) {
  return [...texts].filter(([name, text]) => earlierTexts.get(name) !== text);
}

function setInitialText(control, text) {
  if (!control.options) control.defaultValue = text;
  for (const option of control.options ?? []) option.defaultSelected = option.value === text;
}
