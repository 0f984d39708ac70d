// Lets an editor stand in for a text area. The text area stays in its form and keeps the text, so that saving and
// restoring needn't know about editors. It is also the field itself until its editor has loaded, and if that fails.

const nativeValue = Object.getOwnPropertyDescriptor(HTMLTextAreaElement.prototype, "value");
// By text area. An editor has `setText(text)`, `select(start, end)`, `type(text)`, `focus()` and `destroy()`.
const standing = new Map();
const watchers = [];

function notice(element) {
  for (const { selector, visibility } of watchers) {
    for (const textarea of element.querySelectorAll(selector)) visibility.observe(textarea);
  }
}

// A browser would carry the selection's looks over in inline styles, which the page's policy refuses.
function typeOverSelection(event, editor) {
  if (event.inputType !== "insertText" || !event.target.isContentEditable || getSelection().isCollapsed) return;
  event.preventDefault();
  editor.type(event.data);
}

export const standIns = {
  find: (textarea) => standing.get(textarea)?.editor,

  add(textarea, editor) {
    const listening = new AbortController();
    const { signal } = listening;
    standing.set(textarea, { editor, listening });
    Object.defineProperty(textarea, "value", {
      configurable: true,
      get: () => nativeValue.get.call(textarea),
      set(text) {
        nativeValue.set.call(textarea, text);
        editor.setText(text);
      },
    });
    textarea.setSelectionRange = editor.select;
    textarea.addEventListener("focus", editor.focus, { signal });
    textarea.form?.addEventListener("reset", () => editor.setText(textarea.defaultValue), { signal });
    textarea.classList.add("is-replaced");
    textarea.nextElementSibling.addEventListener("beforeinput", (event) => typeOverSelection(event, editor), {
      signal,
    });
    editor.select(textarea.selectionStart, textarea.selectionEnd);
    if (document.activeElement === textarea) editor.focus();
    Object.assign(textarea, { tabIndex: -1, ariaHidden: "true" });
  },

  remove(textarea) {
    const { editor, listening } = standing.get(textarea);
    standing.delete(textarea);
    listening.abort();
    delete textarea.value;
    delete textarea.setSelectionRange;
    textarea.classList.remove("is-replaced");
    Object.assign(textarea, { tabIndex: 0, ariaHidden: null });
    if (document.activeElement.isContentEditable) textarea.focus({ preventScroll: true });
    editor.destroy();
  },

  // An editor tells of its new text as the text area would.
  report(textarea, text) {
    if (text === textarea.value) return;
    nativeValue.set.call(textarea, text);
    textarea.dispatchEvent(new Event("input", { bubbles: true }));
  },

  // Calls `attach` with each such text area when it comes into sight.
  watch(selector, attach) {
    const attachVisible = (entries, observer) => {
      for (const { target } of entries.filter((entry) => entry.isIntersecting)) {
        observer.unobserve(target);
        attach(target);
      }
    };
    watchers.push({ selector, visibility: new IntersectionObserver(attachVisible, { rootMargin: "200px" }) });
    notice(document.body);
  },
};

new MutationObserver((mutations) => {
  for (const node of mutations.flatMap((mutation) => [...mutation.addedNodes])) {
    if (node instanceof Element && !node.isContentEditable) notice(node);
  }
  for (const [textarea, { editor, listening }] of standing) {
    if (textarea.isConnected) continue;
    standing.delete(textarea);
    listening.abort();
    editor.destroy();
  }
}).observe(document.body, { childList: true, subtree: true });
