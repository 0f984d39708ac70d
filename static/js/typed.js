// Restores the input of a form that was sent after the session had ended, once the user has signed in again.
"use strict";

(() => {
  const KEY = "typed-while-signed-out";
  const currentPage = location.pathname + location.search;
  const signIn = document.querySelector("form[data-sign-in]");

  const isPost = (form) => form.getAttribute("method")?.toLowerCase() === "post";

  function read() {
    try { return JSON.parse(sessionStorage.getItem(KEY)); } catch { return null; }
  }

  function write(submission) {
    try {
      if (submission) sessionStorage.setItem(KEY, JSON.stringify(submission));
      else sessionStorage.removeItem(KEY);
    } catch { /* Without storage the form is empty, as it would be without this file. */ }
  }

  function restore({ action, values }) {
    const form = [...document.forms].find((candidate) => candidate.getAttribute("action") === action && isPost(candidate));
    if (!form) return;
    for (const field of form.elements) {
      if (!field.name || ["hidden", "password", "file", "submit"].includes(field.type)) continue;
      const fieldValues = values.filter(([name]) => name === field.name).map(([, value]) => value);
      if (field.type === "checkbox" || field.type === "radio") field.checked = fieldValues.includes(field.value);
      else if (fieldValues.length) field.value = fieldValues[0];
      if (fieldValues.some(Boolean)) field.closest("details")?.setAttribute("open", "");
    }
    form.querySelector("textarea, input:not([type=hidden])")?.focus();
  }

  const storedSubmission = read();
  if (signIn) write(storedSubmission && { ...storedSubmission, isSignedOut: true });
  else if (storedSubmission) {
    write(null);
    if (storedSubmission.isSignedOut && storedSubmission.page === currentPage) restore(storedSubmission);
  }

  document.addEventListener("submit", ({ target: form }) => {
    if (!isPost(form) || form === signIn || "keptAs" in form.dataset) return;
    const isSecret = (name) => name === "csrfmiddlewaretoken" || form.elements[name]?.type === "password";
    const values = [...new FormData(form)].filter(([name, value]) => typeof value === "string" && !isSecret(name));
    write({ page: currentPage, action: form.getAttribute("action"), values });
  });
})();
