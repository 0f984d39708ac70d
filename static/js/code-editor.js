// Shows CodeMirror in place of text areas for code. The text area stays in the form and keeps the text, so that saving,
// restoring and links to a line needn't know about it. Tab leaves the editor, as it leaves any field.

const GRAPHQL_KEYWORDS =
  /(?:type|query|mutation|subscription|input|enum|interface|union|scalar|schema|fragment|on|extend|implements|directive)\b/;
CodeMirror.defineSimpleMode("graphql", {
  start: [
    { regex: /#.*/, token: "comment" },
    { regex: /"(?:[^\\"]|\\.)*"?/, token: "string" },
    { regex: GRAPHQL_KEYWORDS, token: "keyword" },
    { regex: /\d+/, token: "number" },
    { regex: /\w+/ },
  ],
});
const MODES = { json: "application/json", proto: "protobuf", graphql: "graphql", yaml: "yaml" };
const nativeValue = Object.getOwnPropertyDescriptor(HTMLTextAreaElement.prototype, "value");
const editors = new WeakMap();
const marksByTextarea = new WeakMap();

function forwardToEditor(textarea, editor) {
  const select = (start, end) => editor.setSelection(editor.posFromIndex(start), editor.posFromIndex(end));
  Object.defineProperty(textarea, "value", {
    get: () => nativeValue.get.call(textarea),
    set(text) {
      nativeValue.set.call(textarea, text);
      editor.setValue(text);
    },
  });
  textarea.setSelectionRange = select;
  textarea.addEventListener("focus", () => {
    select(textarea.selectionStart, textarea.selectionEnd);
    editor.focus();
  });
}

function forwardToTextarea(editor, textarea) {
  editor.getInputField().addEventListener("input", (event) => event.stopPropagation());
  editor.on("change", (_, change) => {
    if (change.origin === "setValue") return;
    nativeValue.set.call(textarea, editor.getValue());
    textarea.dispatchEvent(new Event("input", { bubbles: true }));
  });
  editor.on("cursorActivity", () => {
    const range = ["from", "to"].map((end) => editor.indexFromPos(editor.getCursor(end)));
    HTMLTextAreaElement.prototype.setSelectionRange.call(textarea, ...range);
  });
  editor.on("blur", () => textarea.dispatchEvent(new Event("change", { bubbles: true })));
}

function allowKeyboardScrolling(editor) {
  const { width, height, clientWidth, clientHeight } = editor.getScrollInfo();
  const tabIndex = width > clientWidth || height > clientHeight ? 0 : -1;
  Object.assign(editor.getScrollerElement(), { tabIndex, role: "group", ariaLabel: "Code, can be scrolled" });
}

function attach(textarea) {
  if (editors.has(textarea)) return;
  const hasFocus = document.activeElement === textarea;
  const editor = CodeMirror((element) => textarea.after(element), {
    value: textarea.value,
    mode: MODES[textarea.dataset.language] ?? null,
    lineNumbers: true,
    lineWrapping: textarea.matches(".entry"),
    inputStyle: "textarea", // With "contenteditable", browsers add inline styles, which the CSP refuses.
    extraKeys: { Tab: false, "Shift-Tab": false },
    screenReaderLabel: textarea.ariaLabel ?? textarea.labels[0].textContent,
  });
  editor.getInputField().setAttribute("aria-describedby", textarea.getAttribute("aria-describedby") ?? "");
  editor.on("update", allowKeyboardScrolling);
  allowKeyboardScrolling(editor);
  new ResizeObserver(() => allowKeyboardScrolling(editor)).observe(editor.getWrapperElement());
  editors.set(textarea, editor);
  forwardToEditor(textarea, editor);
  forwardToTextarea(editor, textarea);
  textarea.classList.add("is-replaced");
  textarea.tabIndex = -1;
  textarea.ariaHidden = "true";
  if (hasFocus) textarea.dispatchEvent(new Event("focus"));
  markLines(textarea, marksByTextarea.get(textarea) ?? readNotes(textarea));
}

// `severities` has a severity for each line number.
function markLines(textarea, severities) {
  marksByTextarea.set(textarea, severities);
  const editor = editors.get(textarea);
  editor?.operation(() => {
    editor.eachLine((line) => {
      if (line.wrapClass) editor.removeLineClass(line, "wrap");
    });
    for (const [number, severity] of Object.entries(severities))
      editor.addLineClass(number - 1, "wrap", `has-${severity}`);
  });
}

function readNotes(textarea) {
  const links = textarea.closest(".doc-block")?.querySelectorAll(`[data-about="${textarea.name}"] [data-at]`) ?? [];
  return Object.fromEntries(
    [...links].map((link) => [
      parseInt(link.dataset.at, 10),
      link.closest(".is-error, .is-problem") ? "error" : "warning",
    ]),
  );
}

// A text area in a closed fold has no size yet, which CodeMirror needs.
const visibility = new IntersectionObserver(
  (entries) => {
    for (const { target } of entries.filter((entry) => entry.isIntersecting)) {
      visibility.unobserve(target);
      attach(target);
    }
  },
  { rootMargin: "200px" },
);

function handleNewElement(element) {
  for (const textarea of element.querySelectorAll("textarea[data-language]")) {
    visibility.observe(textarea);
  }
}

new MutationObserver((mutations) => {
  const elements = mutations.flatMap((mutation) => [...mutation.addedNodes]).filter((node) => node instanceof Element);
  elements.filter((element) => !element.closest(".CodeMirror")).forEach(handleNewElement);
}).observe(document.body, { childList: true, subtree: true });
handleNewElement(document.body);
document.addEventListener("document:drawn", () => {
  for (const textarea of document.querySelectorAll(".code-field > textarea")) {
    markLines(textarea, readNotes(textarea));
  }
});

export const codeEditors = { attach, markLines };
