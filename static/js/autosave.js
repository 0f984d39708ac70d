// Saves the YAML editor's form, reports how that went, and shows who else is editing. yaml.js adds `attempt`.
"use strict";

const autosave = {
  PRESENCE_INTERVAL: 8000, // between checks for other users
  MAX_WAIT: 60000,

  pendingSave: null,
  failures: 0,
  timer: 0,
  savedAt: 0,
  state: document.getElementById("state"),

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

  // Replaces the list of findings, and keeps the focus in it.
  swap(html) {
    const template = document.createElement("template");
    template.innerHTML = html;
    for (const part of template.content.querySelectorAll("[hx-swap-oob]")) {
      const oldPart = document.getElementById(part.id);
      if (!oldPart) continue;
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

if (editorForm) {
  autosave.savedAt = Date.now() - Number(editorForm.dataset.savedSecondsAgo) * 1000;
  autosave.showSavedTime();
  setInterval(() => autosave.showSavedTime(), 1000);

  document.addEventListener("keydown", (event) => {
    if (!(event.ctrlKey || event.metaKey) || event.key !== "s") return;
    event.preventDefault();
    editorForm.requestSubmit();
  });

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

  // Conflicts are resolved on a separate page.
  editorForm.addEventListener("submit", async (event) => {
    if (editorForm.dataset.state === "clash") {
      unsaved.keep();
      unsaved.isLeaving = true;
      return;
    }
    event.preventDefault();
    await autosave.save();
    if (editorForm.dataset.state === "clash") editorForm.requestSubmit();
    else if (editorForm.dataset.state === "problems") autosave.showProblem();
  });

  // After going back in the browser, show the saved values instead of the cached page.
  window.addEventListener("pageshow", (event) => event.persisted && !unsaved.hasChanges && location.reload());
  document.addEventListener("visibilitychange", () => document.hidden || autosave.pollPresence());
  window.addEventListener("online", () => unsaved.hasChanges && autosave.failures && autosave.schedule(0));
  window.addEventListener("focus", () => autosave.failures && autosave.pollPresence());
  setInterval(() => document.hidden || autosave.pollPresence(), autosave.PRESENCE_INTERVAL);
}
