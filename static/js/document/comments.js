// Comments without leaving the page: opens a form beside a value, sends it, and shows the block's comments anew.

(() => {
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

  function findPlace(pointer) {
    const blocks = [...document.querySelectorAll(".doc-block")].filter((block) =>
      pointer.startsWith(block.dataset.pointer),
    );
    blocks.sort((one, other) => other.dataset.pointer.length - one.dataset.pointer.length);
    return blocks[0]?.querySelector(".comment-forms") ?? document.getElementById("general-comments");
  }

  async function fetchForm(pointer) {
    const reply = await request(`${documentPage.root.dataset.commentUrl}&on=${encodeURIComponent(pointer)}`);
    return reply.form && document.createRange().createContextualFragment(reply.form).firstElementChild;
  }

  // A new form replaces those that are still empty.
  async function openForm(pointer, place = findPlace(pointer)) {
    const form = await fetchForm(pointer);
    if (!form) return null;
    const forms = [...document.querySelectorAll(".comment-form")];
    const existingForm = forms.find((other) => other.dataset.about === form.dataset.about);
    if (existingForm) return existingForm;
    for (const other of forms) if (!hasText(other)) other.remove();
    place.append(form);
    htmx.trigger(form, "htmx:load");
    return form;
  }

  // The margin begins at the top of the block, which can be screens above the value.
  function alignWithValue(form) {
    const values = [...(form.closest(".doc-block")?.querySelectorAll(".value") ?? [])];
    const value = values.find(({ id }) => decodeURIComponent(id) === form.dataset.about);
    if (!value) return;
    form.style.marginTop = "";
    const distance = value.getBoundingClientRect().top - form.getBoundingClientRect().top;
    if (distance > 0) form.style.marginTop = `${distance}px`;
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
    document.getElementById(reply.anchor)?.firstElementChild.focus();
  }

  document.addEventListener("click", async (event) => {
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
    const form = await openForm(link ? link.dataset.commentsOn : decodeURIComponent(value.id));
    if (!form) return;
    alignWithValue(form);
    form.elements.text.focus();
  });

  // The field for a suggestion begins with the value that the comment is about.
  document.addEventListener("change", async ({ target }) => {
    if (!target.matches(".comment-form [name=path]")) return;
    const pointer = target.value;
    const fresh = await fetchForm(pointer);
    if (!fresh || target.value !== pointer) return;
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
  addEventListener("load", async () => {
    const action = documentPage.root.dataset.commentUrl?.replace(/design\/comment\/.*/, "threads/");
    for (const pointer of action ? typedForms.listSubjects(action) : []) await openForm(pointer);
  });
})();
