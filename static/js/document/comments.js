// Comments without leaving the page: opens a form beside a value, sends it, and shows the block's comments anew.

import { typedForms } from "../typed.js";
import { controls } from "./controls.js";
import { margin } from "./margin.js";
import { documentPage } from "./reading.js";

const hasText = (form) =>
  form.elements.text.value.trim() !== "" || form.elements.value?.value !== form.elements.current?.value;

async function request(url, body) {
  try {
    const response = await fetch(url, { method: body ? "POST" : "GET", body, headers: { "HX-Request": "true" } });
    // The text of the form comes back after signing in.
    if (response.status === 401 && !("sheet" in documentPage.root.dataset)) location.reload();
    return await response.json();
  } catch {
    return { message: "Not sent. Check your connection and that you are signed in, then try again." };
  }
}

// A subject is a place. What the newest text no longer has is named by its pointer.
function findSubject(subject) {
  return [...document.querySelectorAll(".doc-block, .value")].find(({ dataset, id }) =>
    [dataset.place, dataset.block, dataset.pointer, decodeURIComponent(id)].includes(subject),
  );
}

async function fetchForm(subject) {
  const reply = await request(`${documentPage.root.dataset.commentUrl}&on=${encodeURIComponent(subject)}`);
  return reply.form && documentPage.parse(reply.form);
}

function buildForm(subject, element) {
  const form = document.importNode(document.getElementById("comment-template").content.firstElementChild, true);
  const { path, current, csrfmiddlewaretoken } = form.elements;
  const isValue = Boolean(element?.dataset.place);
  const title = element?.closest(".doc-block").dataset.title ?? (subject ? "This part" : "The whole record");
  form.dataset.about = subject;
  csrfmiddlewaretoken.value = JSON.parse(document.body.getAttribute("hx-headers"))["X-CSRFToken"];
  path.add(new Option(isValue ? `${title}, ${controls.getLabel(element)}` : title, subject));
  const label = form.querySelector("label");
  label.hidden = !isValue;
  if (!isValue) return form;
  const description = controls.describe(element);
  current.value = controls.toWords(description, element.dataset.text);
  const unit = (current.value && element.dataset.unit) || description.unit;
  if (unit) label.firstChild.textContent = `Suggested value (${unit})`;
  if (description.kind === "choice") {
    const words = new Set([current.value, ...description.choices.map(([, choice]) => choice)]);
    const options = [...words].map((choice) => new Option(choice || "—", choice));
    form.elements.value.replaceWith(controls.create("select", { className: "control", name: "value" }, ...options));
  } else form.elements.value.defaultValue = current.value;
  form.elements.value.classList.toggle("mono", description.kind === "code");
  return form;
}

// The form is there at once, and replaces those that are still empty.
function openForm(subject) {
  const forms = [...document.querySelectorAll(".comment-form")];
  const existingForm = forms.find((other) => other.dataset.about === subject);
  if (existingForm) return existingForm;
  for (const other of forms) if (!hasText(other)) other.remove();
  const element = subject ? findSubject(subject) : null;
  const form = buildForm(subject, element);
  (
    element?.closest(".doc-block").querySelector(".comment-forms") ?? document.getElementById("general-comments")
  ).append(form);
  htmx.trigger(form, "htmx:load");
  margin.align();
  offerOtherSubjects(form);
  return form;
}

// The block has more fields than the page shows.
async function offerOtherSubjects(form) {
  const fresh = await fetchForm(form.dataset.about);
  if (fresh) form.elements.path.append(...[...fresh.elements.path.options].slice(1));
}

async function send(form, button) {
  if (form.ariaBusy) return;
  form.ariaBusy = "true";
  const reply = await request(form.action, new URLSearchParams(new FormData(form, button)));
  form.ariaBusy = null;
  form.querySelector(".comment-problem").textContent = reply.message ?? "";
  if (reply.message) return;
  const threads = form.closest(".doc-block")?.querySelector(".block-threads");
  form.reset();
  if (form.matches(".comment-form")) form.remove();
  document.getElementById("discussion").innerHTML = reply.open_points;
  for (const tick of document.querySelectorAll(".own-points")) tick.innerHTML = reply.own_points;
  if (threads) documentPage.morph(threads, Object.assign(threads.cloneNode(), { innerHTML: reply.threads }));
  else await documentPage.redraw();
  threads?.dispatchEvent(new Event("document:commented", { bubbles: true }));
  document.getElementById(reply.anchor)?.firstElementChild.focus();
}

document.addEventListener("click", (event) => {
  const { target } = event;
  if (!documentPage.root.dataset.commentUrl) return;
  const link = target.closest("[data-comments-on], [data-cancels]");
  if (link) event.preventDefault();
  if (link && "cancels" in link.dataset) {
    link.closest(".doc-block")?.querySelector(".block-links [data-comments-on]")?.focus();
    link.closest("form").remove();
    return;
  }
  const isPlainClick = !target.closest("a, summary, .is-editable") && getSelection().isCollapsed;
  const value = isPlainClick && target.closest(".value");
  if (!link && !value) return;
  const { place, block } = (value || link.closest(".value, .doc-block"))?.dataset ?? {};
  openForm(place ?? block ?? link?.dataset.commentsOn ?? decodeURIComponent(value.id)).elements.text.focus();
});

// The field for a suggestion begins with the value that the comment is about.
document.addEventListener("change", async ({ target }) => {
  if (!target.matches(".comment-form [name=path]")) return;
  const subject = target.value;
  const { value, current } = target.form.elements;
  target.form.querySelector("label").hidden = true;
  value.value = current.value;
  const fresh = await fetchForm(subject);
  if (!fresh || target.value !== subject) return;
  target.form.querySelector("label").replaceWith(fresh.querySelector("label"));
  target.form.elements.current.value = fresh.elements.current.value;
});

document.addEventListener(
  "submit",
  (event) => {
    const form = event.target;
    if ("comments" in form.dataset) {
      event.preventDefault();
      event.stopPropagation();
      send(form, event.submitter);
    } else if (form.matches(".side form:not(.viewed)")) {
      // Signing and the other answers end the user's turn.
      const unsentForm = [...document.querySelectorAll("[data-comments]")].find(hasText);
      if (
        !unsentForm ||
        confirm(
          "You have typed a comment that is not sent. Once the version is approved, it is lost. Continue without it?",
        )
      )
        return;
      event.preventDefault();
      unsentForm.elements.text.focus();
    }
  },
  true,
);

document.addEventListener("keydown", (event) => {
  if (event.key === "Enter" && (event.ctrlKey || event.metaKey))
    event.target.closest("[data-comments]")?.requestSubmit();
});

// After a reload, the forms of half-written comments open again. typed.js fills them.
addEventListener("load", () => {
  const action = documentPage.root.dataset.commentUrl?.replace(/design\/comment\/.*/, "threads/");
  for (const subject of action ? typedForms.listSubjects(action) : []) openForm(subject);
});
