// The document's requests, and the line in the bar that says how they went.

import { documentPage } from "./reading.js";

export const connection = {
  TROUBLES: {
    expired: "You are signed out.",
    foreign: "Your session changed in another window.",
    offline: "You are offline.",
    failed: "The registry is not responding.",
    error: "The registry answered with an error.",
    refused: "This record no longer exists, or you may no longer see it.",
  },
  token: JSON.parse(document.body.getAttribute("hx-headers"))["X-CSRFToken"],

  // After an error of the network, the session or the server, it returns a state and a message.
  async request(url, content) {
    const headers = { "HX-Request": "true", "X-CSRFToken": this.token };
    const options = { headers, signal: AbortSignal.timeout(20000) };
    if (content instanceof FormData) Object.assign(options, { method: "POST", body: content });
    else if (content) {
      headers["Content-Type"] = "application/json";
      Object.assign(options, { method: "POST", body: JSON.stringify(content) });
    }
    let state;
    try {
      const response = await fetch(url, options);
      if (response.headers.get("Content-Type")?.startsWith("application/json")) {
        const reply = await response.json();
        if (response.ok || reply.state) return reply;
      }
      if (response.status === 413) return { state: "refused", message: "The text is larger than the limit of 2 MB." };
      state = { 401: "expired", 403: "foreign", 404: "refused", 500: "error" }[response.status] ?? "failed";
    } catch {
      state = "offline";
    }
    return { state, message: this.TROUBLES[state] };
  },

  show(state, message) {
    const bar = document.getElementById("save-state");
    if (!bar) return;
    bar.dataset.state = state;
    if (bar.firstElementChild.textContent !== message) bar.firstElementChild.textContent = message;
    bar.lastElementChild.hidden = state !== "expired";
  },

  // Says where this user is, and shows the others. The reply has the newest `version`, or the `state` of an error.
  async poll() {
    const { here, person } = documentPage.root.dataset;
    if (!here) return {};
    this.chapter = document.activeElement.closest("[data-chapter]")?.dataset.chapter ?? this.chapter ?? "overview";
    let reply = await this.request(here.replace(/overview\/here\/$/, `${this.chapter}/here/`));
    if (!reply.state && reply.person !== person)
      reply = { state: "foreign", message: `${reply.person} is signed in now.` };
    if (reply.state) return reply;
    this.token = reply.token;
    for (const field of document.querySelectorAll("[name='csrfmiddlewaretoken']")) field.value = reply.token;
    document.body.setAttribute("hx-headers", JSON.stringify({ "X-CSRFToken": reply.token }));
    const presence = document.getElementById("presence");
    if (presence && presence.innerHTML.trim() !== reply.others.trim()) presence.innerHTML = reply.others;
    return reply;
  },
};
