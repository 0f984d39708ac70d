// The field for a new paragraph below a block. It is there at once, and is added when it is left.

import { typedForms } from "../typed.js";
import { fields } from "./fields.js";
import { pastes } from "./pastes.js";
import { prose } from "./prose.js";
import { documentPage } from "./reading.js";

export const paragraphs = {
  // Returns its text area, or nothing if the block takes no paragraph.
  open(block) {
    const holder = block?.querySelector(".paragraph-forms");
    if (holder && !holder.firstElementChild) {
      const form = document.importNode(document.getElementById("paragraph-template").content.firstElementChild, true);
      form.dataset.about = block.dataset.block;
      form.elements.at.value = block.dataset.block;
      form.elements.text.ariaLabel = `A paragraph on ${block.dataset.title}`;
      holder.append(form);
      htmx.trigger(form, "htmx:load");
      prose.attach(form.elements.text);
    }
    return holder?.querySelector("textarea");
  },

  close(form) {
    if (form.contains(document.activeElement)) fields.leave(form.closest(".doc-block, .document"));
    form.remove();
  },

  async finish(form) {
    await documentPage.waitForRest();
    if (!form.isConnected) return;
    if (form.elements.text.value.trim() || pastes.running) form.requestSubmit();
    else this.close(form);
  },
};

document.addEventListener("focusout", ({ target }) => {
  const form = target.closest(".new-paragraph");
  if (form) setTimeout(() => form.contains(document.activeElement) || paragraphs.finish(form));
});

document.addEventListener("keydown", ({ key, target, isComposing }) => {
  if (key === "Escape" && !isComposing && target.closest(".new-paragraph")) paragraphs.finish(target.closest("form"));
});

// After a reload, typed.js fills them again.
addEventListener("load", () => {
  for (const place of typedForms.listSubjects(`${documentPage.root.dataset.url}edits/`)) {
    paragraphs.open(documentPage.root.querySelector(`[data-block="${place}"]`));
  }
});
