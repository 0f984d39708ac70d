// Keeps what is typed into a form until that form is sent, also if another control, a refresh or a new sign-in replaces
// the page. The text stays in this tab, for this user.
// The server merges a form with `data-merges` with newer changes, so its text is kept with the version that it began from.

import { unsentText } from "./unsent-text.js";

const KEY_PREFIX = "typed:";
const user = document.body.dataset.user;
const storageKey = KEY_PREFIX + user;
const [arrival] = performance.getEntriesByType("navigation");
const isRefusal = arrival?.responseStatus >= 400;
let isRestoring = false;

const isChoice = (field) => field.type === "checkbox" || field.type === "radio";
const isText = (field) => !isChoice(field) && !field.options;
const isVisible = (field) => field.matches("input, select, textarea") && field.name && field.type !== "hidden";
const isSecret = (field) => field.type === "password" || ["one-time-code", "new-password"].includes(field.autocomplete);
const listFields = (form) =>
  [...form.elements].filter(
    (field) => isVisible(field) && !isSecret(field) && !["file", "submit"].includes(field.type),
  );
const isKept = (form) => Boolean(user && form?.matches("[method=post i]:not([data-kept-as])"));
const getFieldKey = (field) => (isChoice(field) ? `${field.name}=${field.value}` : field.name);

// A form names its subject in `data-about`. Otherwise the subject is in its address, and forms with the same address are
// told apart by the ID of their first field, or by their hidden fields. If the same address leads to one subject after
// another, such as the rounds of a review, an element around the forms names it in `data-forms-about`.
function getFormKey(form) {
  const address = new URL(form.getAttribute("action") ?? "", location.href);
  if (form.dataset.about !== undefined) return `${address.pathname} ${form.dataset.about}`;
  address.searchParams.sort();
  const hiddenFields = [...form.querySelectorAll("[type=hidden]:not([name=csrfmiddlewaretoken])")];
  const formName = listFields(form)[0]?.id || hiddenFields.map((field) => field.value).join();
  const subject = form.closest("[data-forms-about]")?.dataset.formsAbout ?? "";
  return `${address.pathname}${address.search} ${formName} ${subject}`;
}

function getValue(field) {
  if (field.options) return [...field.selectedOptions].map((option) => option.value).join("\n");
  return isChoice(field) ? field.checked : field.value;
}

function getDefault(field) {
  if (!field.options) return isChoice(field) ? field.defaultChecked : field.defaultValue;
  const defaults = [...field.options].filter((option) => option.defaultSelected);
  if (!defaults.length && !field.multiple) return field.options[0]?.value ?? "";
  return defaults.map((option) => option.value).join("\n");
}

function setValue(field, value) {
  if (field.options) for (const option of field.options) option.selected = value.split("\n").includes(option.value);
  else if (isChoice(field)) field.checked = value;
  else field.value = value;
}

// Returns the entries by form. Each has `edits` by field, and `isSent` while the answer to its form is unknown.
function read(key = storageKey) {
  return unsentText.inTab.read(key) ?? {};
}

function update(change, key = storageKey) {
  const entries = read(key);
  change(entries);
  unsentText.inTab.write(key, entries);
}

function forget(form) {
  update((entries) => delete entries[getFormKey(form)]);
  form.querySelector("[data-restored]")?.remove();
}

function keep(form, { isSent }) {
  update((entries) => {
    const formKey = getFormKey(form);
    const edits = {};
    let hasText = false;
    for (const field of listFields(form)) {
      // A refused form comes back with the typed text as its default, so the first default counts.
      const original = entries[formKey]?.edits[getFieldKey(field)]?.original ?? getDefault(field);
      const isChanged = getValue(field) !== original;
      if (isChanged || "merges" in form.dataset) edits[getFieldKey(field)] = { original, value: getValue(field) };
      hasText ||= isChanged && isText(field) && !field.hidden;
    }
    if (hasText || isSent) entries[formKey] = { edits, isSent, about: form.dataset.about };
    else delete entries[formKey];
  });
}

function restore(form) {
  const entry = read()[getFormKey(form)];
  if (!entry || entry.isSent) return;
  // A value that someone has changed on the server since is not overwritten.
  const isUnchanged = (field) => entry.edits[getFieldKey(field)]?.original === getDefault(field);
  let fields = listFields(form).filter(isUnchanged);
  if ("merges" in form.dataset) fields = isRefusal ? [] : listFields(form);
  for (const field of fields) {
    setValue(field, entry.edits[getFieldKey(field)].value);
    for (let fold = field.closest("details"); fold; fold = fold.parentElement.closest("details")) fold.open = true;
  }
  isRestoring = true;
  for (const field of fields) field.dispatchEvent(new Event("input", { bubbles: true }));
  isRestoring = false;
  if (fields.length) showNote(form);
  else if (!isRefusal) forget(form);
}

// Without the note, restored text would look as if it had been saved. It stands where the form is sent.
function showNote(form) {
  if (form.querySelector("[data-restored]")) return;
  const note = document.createElement("p");
  note.className = "small soft";
  note.dataset.restored = "";
  note.innerHTML =
    'You typed this earlier, and it is not sent yet. <button type="reset" class="button is-small is-quiet">Discard</button>';
  const buttons = form.querySelector(".form-actions, .side .button.is-main, .side .button.is-danger");
  if (buttons) buttons.before(note);
  else form.append(note);
}

// A form that led to the sign-in page or to an error, or back from the browser's own error page, was not accepted.
function settleSentForms(key, { isAccepted }) {
  update((entries) => {
    for (const [formKey, entry] of Object.entries(entries)) {
      if (entry.isSent && isAccepted) delete entries[formKey];
      entry.isSent = false;
    }
  }, key);
}

const listStorageKeys = () => unsentText.inTab.listKeys(KEY_PREFIX);
const restoreAll = (root) => [root, ...root.querySelectorAll("form")].filter(isKept).forEach(restore);

const isAccepted = Boolean(user) && !isRefusal && arrival?.type !== "back_forward";
for (const key of listStorageKeys()) settleSentForms(key, { isAccepted });
document.addEventListener("DOMContentLoaded", () => restoreAll(document.body));
document.addEventListener("htmx:load", ({ target }) => target !== document.body && restoreAll(target));
document.addEventListener("input", ({ target }) => {
  if (!isRestoring && isKept(target.form)) keep(target.form, { isSent: false });
});
document.addEventListener("submit", ({ target: form, defaultPrevented }) => {
  if (form.matches("[data-sign-out]")) {
    for (const key of listStorageKeys()) {
      unsentText.inTab.write(key, null);
    }
  } else if (isKept(form) && !defaultPrevented) keep(form, { isSent: true });
  // The answer to a question about another form sends that form's text too.
  if (form.dataset.completes)
    update((entries) => Object.assign(entries[form.dataset.completes] ?? {}, { isSent: true }));
});
document.addEventListener("reset", ({ target: form }) => isKept(form) && forget(form));
document.addEventListener("click", ({ target }) => {
  const form = target.closest("a[data-discards]")?.closest("form");
  if (form && isKept(form)) forget(form);
});

export const typedForms = {
  // Returns the `data-about` of the forms that have unsent text for this action.
  listSubjects(action) {
    const entries = Object.entries(read()).filter(([formKey]) => formKey.startsWith(`${action} `));
    return entries.map(([, entry]) => entry.about).filter((about) => about !== undefined);
  },
};
