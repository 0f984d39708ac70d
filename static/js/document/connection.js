// The document's requests. They run one after the other, and the bar says how the last one went.

globalThis.connection = {
  TROUBLES: {
    expired: "You are signed out. Your text is kept in this browser.",
    foreign: "Your session changed in another window. Your text is kept in this browser.",
    offline: "You are offline. Your text is kept in this browser. Trying again…",
    failed: "The registry is not responding. Your text is kept in this browser. Trying again…",
    missing: "Someone has renamed or deleted this part.",
  },
  token: JSON.parse(document.body.getAttribute("hx-headers"))["X-CSRFToken"],
  lastTask: Promise.resolve(),
  taskCount: 0,
  state: "",

  enqueue(task) {
    this.taskCount += 1;
    document.body.dataset.busy = "";
    this.lastTask = this.lastTask
      .then(task)
      .catch(reportError)
      .finally(() => {
        this.taskCount -= 1;
        if (!this.taskCount) delete document.body.dataset.busy;
      });
    return this.lastTask;
  },

  // Always returns an object with a state, even after an error of the network, the session or the server.
  async request(url, body) {
    const options = {
      headers: { "HX-Request": "true", "X-CSRFToken": this.token },
      signal: AbortSignal.timeout(20000),
    };
    body?.delete("csrfmiddlewaretoken");
    if (body) Object.assign(options, { method: "POST", body });
    let state;
    try {
      const response = await fetch(url, options);
      if (response.headers.get("Content-Type")?.startsWith("application/json")) return await response.json();
      if (response.status === 413) return { state: "refused", message: `Not saved. ${await response.text()}` };
      state = { 401: "expired", 403: "foreign", 404: "missing" }[response.status] ?? "failed";
    } catch {
      state = "offline";
    }
    return { state, message: this.TROUBLES[state] };
  },

  show({ state, message = "" }) {
    this.state = state;
    const bar = document.getElementById("save-state");
    if (!bar) return;
    bar.dataset.state = state;
    if (bar.firstElementChild.textContent !== message) bar.firstElementChild.textContent = message;
    bar.lastElementChild.hidden = state !== "expired";
  },

  // Says where this user is, and shows the others. Returns the state of the newest version, or nothing after an error.
  async poll() {
    const { here, person } = documentPage.root.dataset;
    if (!here) return undefined;
    const chapter = document.querySelector("[data-chapter]:has(.is-open)")?.dataset.chapter ?? "overview";
    const reply = await this.request(here.replace(/overview\/here\/$/, `${chapter}/here/`));
    if (reply.state === "expired") this.show(reply);
    if (reply.state) return undefined;
    if (reply.person !== person) {
      this.show({
        state: "foreign",
        message: `${reply.person} is signed in now. Your text is kept in this browser for you.`,
      });
      return undefined;
    }
    if (this.state in this.TROUBLES) this.show({ state: "" });
    this.token = reply.token;
    for (const field of document.querySelectorAll("[name='csrfmiddlewaretoken']")) field.value = reply.token;
    document.body.setAttribute("hx-headers", JSON.stringify({ "X-CSRFToken": reply.token }));
    const presence = document.getElementById("presence");
    if (presence && presence.innerHTML.trim() !== reply.others.trim()) presence.innerHTML = reply.others;
    return reply.version;
  },
};
