// Saves the form automatically, merges the changes of other users, and shows who else is editing.
"use strict";

const autosave = {
  IDLE: 4000, // after the last key press, while the field has the focus
  CODE: 1500, // the same in source code, where errors are shown while typing
  LEFT: 250, // after leaving a field, or adding, moving or deleting a row
  PRESENCE_INTERVAL: 8000, // between checks for other users
  MAX_WAIT: 60000,

  pendingSave: null,
  isIdle: false,
  failures: 0,
  timer: 0,
  savedAt: 0,
  state: document.getElementById("state"),

  handleEdit(wait) {
    this.isIdle = wait !== this.LEFT;
    unsaved.mark();
    if (editorForm.dataset.state !== "clash") this.show("");
    this.schedule(wait);
  },

  schedule(wait) {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.save(), wait);
  },

  // Only one save runs at a time. Text typed in the meantime is saved afterwards.
  async save() {
    clearTimeout(this.timer);
    while (this.pendingSave) await this.pendingSave;
    this.pendingSave = this.attempt();
    try {
      await this.pendingSave;
    } finally {
      this.pendingSave = null;
    }
    return !unsaved.hasChanges;
  },

  async attempt() {
    const sent = unsaved.readForm();
    const edits = unsaved.edits;
    const focus = document.activeElement?.name ?? "";
    const body = new URLSearchParams(sent);
    body.set("focus", focus);
    body.set("noted", editorForm.elements.noted.value);
    body.set("visited", editorForm.elements.visited.value);
    if (unsaved.hasChanges) this.show("saving");
    const reply = await this.request(editorForm.dataset.savesTo, body);
    const outcome = this[reply.state] ?? this.refused;
    outcome.call(this, reply, { sent, edits, focus });
  },

  // Always returns an object with a state, even after network, session or server errors.
  async request(url, body) {
    const token = editorForm.elements.csrfmiddlewaretoken.value;
    const options = { headers: { "HX-Request": "true", "X-CSRFToken": token }, signal: AbortSignal.timeout(20000) };
    if (body) Object.assign(options, { method: "POST", body });
    try {
      const response = await fetch(url, options);
      if (response.headers.get("Content-Type")?.startsWith("application/json")) return await response.json();
      if (response.status === 401) return { state: "expired" };
      if (response.status === 403) return { state: "foreign" };
      if (response.status === 413) return { state: "refused", said: await response.text() };
      return { state: "failed" };
    } catch {
      return { state: "offline" };
    }
  },

  // --- results of a save ---
  saved(reply, before) {
    this.failures = 0;
    const canApply = this.canApplyMerge(reply, before);
    editorForm.elements.base.value = canApply ? reply.base : reply.sent;
    editorForm.dataset.etag = canApply ? reply.etag : "";
    this.savedAt = Date.now() - reply.seconds_ago * 1000;
    if (canApply) this.applyMerge(reply, before);
    if (before.edits === unsaved.edits) {
      unsaved.forget();
      this.show(canApply && reply.said ? "merged" : "", reply.said);
      if (!canApply) this.schedule(1000);
    } else {
      unsaved.keep();
      this.show("");
    }
  },

  problems(reply) {
    this.failures = 0;
    this.swap(reply.parts);
    if (reply.sent) {
      editorForm.elements.base.value = reply.sent;
      editorForm.dataset.etag = "";
      this.savedAt = Date.now();
    }
    this.show("problems", reply.said);
  },

  clash(reply) {
    this.failures = 0;
    this.swap(reply.parts);
    this.show("clash", `Not saved: ${reply.said}`);
  },

  refused(reply) {
    if (reply.parts) this.swap(reply.parts);
    this.show("refused", `Not saved. ${reply.said ?? ""} What you typed is kept in this browser.`);
  },

  busy() { this.retryLater("", ""); },
  failed() { this.retryLater("failed", "The registry is not responding. Your text is kept in this browser. Trying again…"); },
  offline() { this.retryLater("offline", "You are offline. Your text is kept in this browser. Trying again…"); },

  expired() {
    if (unsaved.hasChanges) this.retryLater("expired", "You are signed out. Your text is kept in this browser.");
    else this.show("expired", "You are signed out.");
  },

  // The session has changed in another window. The next check gets its new token.
  async foreign() {
    await this.pollPresence();
    this.retryLater("failed", "Your session changed in another window. Trying again…");
  },

  retryLater(state, message) {
    if (!unsaved.hasChanges) return;
    unsaved.keep();
    this.show(state, message);
    this.failures += 1;
    this.schedule(Math.min(1000 * 2 ** this.failures, this.MAX_WAIT));
  },

  showProblem() {
    const first = editorForm.querySelector(".note.is-problem")?.closest(".notes");
    if (first) reveal(first.id.replace(/-notes$/, ""));
  },

  show(state, message = "") {
    editorForm.dataset.state = state;
    const line = this.state.querySelector("[data-said]");
    const text = message + ("unkept" in editorForm.dataset && message ? " (too long to be kept in this browser)" : "");
    if (line.textContent !== text) line.textContent = text;
    this.showSavedTime();
  },

  showSavedTime() {
    if (!this.savedAt) return;
    const seconds = Math.max(0, Math.round((Date.now() - this.savedAt) / 1000));
    const [length, unit] = [[86400, "d"], [3600, "h"], [60, "min"], [1, "s"]].find(([unitSeconds]) => seconds >= unitSeconds) ?? [1, "s"];
    const time = this.state.querySelector("[data-saved]");
    time.textContent = `${Math.floor(seconds / length)} ${unit} ago`;
    time.title = new Date(this.savedAt).toLocaleString();
  },

  // --- changes of other users ---
  // Don't replace text that was typed in the meantime, or a list that is being edited. The next save merges it again.
  canApplyMerge({ values, lists }, { sent, focus }) {
    if (!Object.keys(values).length && !Object.keys(lists).length) return true;
    const now = unsaved.readForm();
    const editedNames = new Set([...sent.keys(), ...now.keys()].filter((name) => sent.get(name) !== now.get(name)));
    editedNames.delete("base");
    if (Object.keys(values).some((name) => editedNames.has(name))) return false;
    const roots = Object.keys(lists).map((id) => document.getElementById(id));
    if (roots.some((root) => !root || root.matches(".htmx-request, :has(.htmx-request)"))) return false;
    const isInside = (name) => roots.some((root) => root.contains(findControl(name)));
    return ![...editedNames].some(isInside) && (document.activeElement?.name ?? "") === focus;
  },

  applyMerge({ values, lists, parts }, { focus }) {
    for (const [id, html] of Object.entries(lists)) this.replaceList(document.getElementById(id), html);
    for (const [name, value] of Object.entries(values)) {
      const control = editorForm.elements[name];
      if (!control) continue;
      const { selectionStart, selectionEnd } = control;
      control.value = value;
      if (name === focus && selectionStart != null) control.setSelectionRange(selectionStart, selectionEnd);
      markMergedField(findControl(name));
    }
    this.swap(parts);
  },

  replaceList(list, html) {
    const template = document.createElement("template");
    template.innerHTML = html;
    const newList = template.content.firstElementChild;
    const activeControl = list.contains(document.activeElement) && document.activeElement;
    const caret = activeControl && activeControl.selectionStart != null ? [activeControl.selectionStart, activeControl.selectionEnd] : null;
    list.replaceWith(newList);
    htmx.process(newList);
    const focusTarget = activeControl && newList.querySelector("[autofocus]");
    if (!focusTarget) return;
    focusTarget.focus({ preventScroll: true });
    if (caret && focusTarget.selectionStart != null) focusTarget.setSelectionRange(...caret);
  },

  // Replaces the rail, the summary, titles and notes. Keeps the focus and the open sections.
  swap(html) {
    const template = document.createElement("template");
    template.innerHTML = html;
    for (const part of template.content.querySelectorAll("[hx-swap-oob]")) {
      const oldPart = document.getElementById(part.id);
      if (!oldPart || isBeingTyped(part)) continue;
      part.removeAttribute("hx-swap-oob");
      if (oldPart.isEqualNode(part)) continue;
      const link = oldPart.contains(document.activeElement) ? document.activeElement.getAttribute("href") : null;
      const open = oldPart.querySelector("details")?.open;
      const scrollPosition = [oldPart.scrollTop, oldPart.firstElementChild?.scrollLeft];
      oldPart.replaceWith(part);
      part.scrollTop = scrollPosition[0];
      if (scrollPosition[1]) part.firstElementChild.scrollLeft = scrollPosition[1];
      const fold = part.querySelector("details");
      if (fold && open !== undefined) fold.open = open;
      if (link) part.querySelector(`a[href="${CSS.escape(link)}"]`)?.focus({ preventScroll: true });
    }
  },

  // --- other users in the draft ---
  async pollPresence() {
    const reply = await this.request(editorForm.dataset.here);
    if (reply.state === "expired") this.expired();
    if (reply.state) return;
    if (reply.person !== editorForm.dataset.person) {
      this.show("refused", `Not saved. ${reply.person} is signed in now. Your text is kept in this browser for you.`);
      return;
    }
    for (const field of document.querySelectorAll("[name='csrfmiddlewaretoken']")) field.value = reply.token;
    document.body.setAttribute("hx-headers", JSON.stringify({ "X-CSRFToken": reply.token }));
    const presence = document.getElementById("presence");
    if (presence.innerHTML.trim() !== reply.others.trim()) presence.innerHTML = reply.others;
    if (!reply.etag) this.show("closed", "This version is in review or approved and can't be edited.");
    else if (["expired", "offline", "failed", "closed"].includes(editorForm.dataset.state)) this.schedule(0);
    else if (reply.etag !== editorForm.dataset.etag && !unsaved.hasChanges) this.save();
  },
};

const findControl = (name) => {
  const control = editorForm.elements[name];
  return control instanceof RadioNodeList ? control[0] : control;
};

// An error about a value is only shown after leaving its field, because the value may be incomplete until then.
function isBeingTyped(part) {
  const id = document.activeElement?.id;
  return id && part.id === `${id}-notes` && part.querySelector(".is-problem") && autosave.isIdle;
}

// Returns whether findings were waiting for this visit.
function markVisited(element) {
  const control = element.name ? element : element.closest(".CodeMirror")?.previousElementSibling;
  if (!control?.closest(".field")) return false;
  const { visited, noted } = editorForm.elements;
  const names = control.name.split(".").map((_, index, steps) => steps.slice(0, index + 1).join("."));
  visited.value = [...new Set([...visited.value.split(" "), ...names])].join(" ");
  return noted.dataset.withheld.split(" ").some((name) => names.includes(name));
}

// Sends the whole form, as a click on this button does without a script.
function sendReply({ name, value }) {
  if (unsaved.isLeaving || ["offline", "failed", "expired"].includes(editorForm.dataset.state)) return;
  editorForm.append(Object.assign(document.createElement("input"), { type: "hidden", name, value }));
  unsaved.isLeaving = true;
  editorForm.submit();
}

// Marks a field that another user changed, until it gets the focus.
function markMergedField(control) {
  const field = control?.closest(".field");
  if (!field) return;
  field.classList.add("is-brought");
  for (let ancestor = field; ancestor; ancestor = ancestor.parentElement) {
    if (ancestor.tagName === "DETAILS") ancestor.classList.add("has-brought");
  }
}

if (editorForm) {
  autosave.savedAt = Date.now() - Number(editorForm.dataset.savedSecondsAgo) * 1000;
  autosave.showSavedTime();
  setInterval(() => autosave.showSavedTime(), 1000);

  // Save before following a link. If saving fails, the browser asks for confirmation.
  document.addEventListener("click", async (event) => {
    const link = event.target.closest?.("a[href]");
    const isPlain = event.button === 0 && !event.ctrlKey && !event.metaKey && !event.shiftKey && !event.altKey;
    if (!link || !isPlain || link.target || link.origin !== location.origin || !unsaved.hasChanges) return;
    if (link.hash && link.pathname === location.pathname && link.search === location.search) return;
    event.preventDefault();
    await autosave.save();
    location.assign(link.href);
  });

  // Save, and open the next chapter if requested. Conflicts are resolved on a separate page.
  editorForm.addEventListener("submit", async (event) => {
    if (editorForm.dataset.state === "clash") {
      unsaved.keep();
      unsaved.isLeaving = true;
      return;
    }
    event.preventDefault();
    const opensNext = event.submitter?.name === "next";
    const isSaved = await autosave.save();
    if (event.submitter?.closest(".reply")) sendReply(event.submitter);
    else if (isSaved && opensNext) location.assign(editorForm.dataset.next);
    else if (editorForm.dataset.state === "clash") editorForm.requestSubmit();
    else if (editorForm.dataset.state === "problems") autosave.showProblem();
  });

  // After going back in the browser, show the saved values instead of the cached page.
  window.addEventListener("pageshow", (event) => event.persisted && !unsaved.hasChanges && location.reload());
  document.addEventListener("visibilitychange", () => document.hidden || autosave.pollPresence());
  window.addEventListener("online", () => unsaved.hasChanges && autosave.failures && autosave.schedule(0));
  window.addEventListener("focus", () => autosave.failures && autosave.pollPresence());
  setInterval(() => document.hidden || autosave.pollPresence(), autosave.PRESENCE_INTERVAL);
}

if (editorForm?.dataset.savesTo) {
  editorForm.querySelector("[data-replaced-by-autosave]").remove();

  // Attaching files loads the page anew, so what was typed is saved first.
  document.getElementById("attach")?.addEventListener("submit", async (event) => {
    event.preventDefault();
    await autosave.save();
    event.target.submit();
  });

  // The findings of a field, and of the groups and lists around it, appear once it has been left.
  // Those of source code appear while it is typed.
  editorForm.addEventListener("focusout", ({ target }) => markVisited(target) && autosave.schedule(autosave.LEFT));
  editorForm.addEventListener("input", ({ target }) => target.matches("textarea.is-code") && markVisited(target));
  editorForm.addEventListener("input", (event) => {
    if (!event.target.name?.startsWith("pasted")) autosave.handleEdit(event.target.matches("textarea.is-code") ? autosave.CODE : autosave.IDLE);
  });
  editorForm.addEventListener("change", (event) => {
    if (!event.target.name?.startsWith("pasted")) autosave.handleEdit(autosave.LEFT);
  });
  editorForm.addEventListener("focusin", (event) => event.target.closest(".is-brought")?.classList.remove("is-brought"));

  // After adding, moving or deleting rows: if text was typed in the list in the meantime, repeat the request with it.
  editorForm.addEventListener("htmx:beforeSwap", (event) => {
    const { requestConfig, target, elt } = event.detail;
    const sent = requestConfig.formData;
    if (!sent?.has("act") || event.detail.xhr.status !== 200) return;
    const controls = [...target.querySelectorAll("input[type='text'], textarea, select")];
    if (controls.every((control) => !sent.has(control.name) || isSameText(sent.get(control.name), control.value))) return;
    event.detail.shouldSwap = false;
    const values = { act: sent.get("act") };
    if (sent.has("pasted")) values.pasted = sent.get("pasted");
    htmx.ajax("POST", "", { source: elt, values });
  });
  const isSameText = (one, other) => String(one).replace(/\r\n/g, "\n") === other.replace(/\r\n/g, "\n");
  editorForm.addEventListener("htmx:afterRequest", (event) => {
    if (!event.detail.requestConfig?.formData?.has("act")) return;
    if (event.detail.successful) autosave.handleEdit(autosave.LEFT);
    else if (event.detail.xhr.status === 401) autosave.expired();
    else autosave.show("refused", "Nothing was changed. The registry is not responding. Try again.");
  });

  document.addEventListener("visibilitychange", () => {
    if (document.hidden && unsaved.hasChanges) autosave.save();
  });
  if (unsaved.hasChanges) autosave.schedule(1000);
}
