// The YAML editor: lines are checked while typing, and saved on request.
"use strict";

const yaml = {
  CHECK_AFTER: 500,
  text: document.getElementById("text"),
  timer: 0,
  checkCount: 0,

  goToLine(line) {
    const linesAbove = this.text.value.split("\n").slice(0, line - 1);
    const start = linesAbove.reduce((sum, lineText) => sum + lineText.length + 1, 0);
    const end = this.text.value.indexOf("\n", start);
    this.text.focus();
    this.text.setSelectionRange(start, end < 0 ? this.text.value.length : end);
  },

  async check() {
    const checkNumber = ++this.checkCount;
    const body = unsaved.readForm();
    body.set("check", "1");
    const reply = await autosave.request(location.pathname, body);
    if (checkNumber === this.checkCount && reply.lines) this.showFindings(reply);
    else if (reply.state === "refused" || reply.state === "expired") autosave[reply.state](reply);
  },

  showFindings(reply) {
    autosave.swap(reply.parts);
    codeEditors.markLines(this.text, reply.lines);
  },
};

if (yaml.text) {
  // Incomplete YAML can have an unintended meaning, so it is only saved on request, or when the user opens the form.
  Object.assign(autosave, {
    async attempt() {
      const edits = unsaved.edits;
      if (unsaved.hasChanges) this.show("saving");
      const reply = await this.request(location.pathname, unsaved.readForm());
      if (reply.lines) yaml.showFindings(reply);
      (this[reply.state] ?? this.refused).call(this, reply, edits);
    },

    saved(reply, edits) {
      this.failures = 0;
      const isUntouched = edits === unsaved.edits;
      this.savedAt = Date.now() - reply.seconds_ago * 1000;
      if (reply.merged !== null && !isUntouched) return this.schedule(1000);
      editorForm.elements.base.value = reply.base;
      editorForm.dataset.etag = reply.etag;
      if (reply.merged !== null) yaml.replaceText(reply.merged);
      if (isUntouched) unsaved.forget();
      return this.show(isUntouched && reply.said ? "merged" : "", reply.said);
    },

    problems(reply) { this.show("problems", `Not saved: ${reply.said}`); },
    clash(reply) { this.show("clash", `Not saved: ${reply.said}`); },
    showProblem: () => document.querySelector("#marks [data-line]")?.click(),
  });

  yaml.replaceText = (mergedText) => {
    const { selectionStart, selectionEnd } = yaml.text;
    yaml.text.value = mergedText;
    yaml.text.setSelectionRange(selectionStart, selectionEnd);
    yaml.check();
  };

  yaml.text.addEventListener("input", () => {
    unsaved.mark();
    autosave.show("");
    clearTimeout(yaml.timer);
    yaml.timer = setTimeout(() => yaml.check(), yaml.CHECK_AFTER);
  });
  // The author may have typed before this script ran.
  if (yaml.text.value !== yaml.text.defaultValue) yaml.text.dispatchEvent(new Event("input"));
  document.addEventListener("click", (event) => {
    const line = event.target.closest?.("[data-line]")?.dataset.line;
    if (!line) return;
    event.preventDefault();
    yaml.goToLine(Number(line));
  });
  const markedNumbers = [...document.querySelectorAll("#line-numbers [class]")];
  codeEditors.markLines(yaml.text, Object.fromEntries(markedNumbers.map((number) => [number.textContent, number.className.replace("is-", "")])));
}
