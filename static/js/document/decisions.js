// The edits that wait for their author. They stay in view at the foot of the window, each with its text.

import { controls } from "./controls.js";
import { editQueue } from "./edit-queue.js";
import { fields } from "./fields.js";
import { pastedHtml } from "./pasted-html.js";
import { documentPage } from "./reading.js";

export const decisions = {
  box: document.getElementById("decisions"),

  show() {
    const { waiting } = editQueue;
    document.documentElement.classList.toggle("has-decisions", waiting.length > 0);
    for (const line of [...this.box.children]) {
      if (!waiting.some(({ key }) => line.id === `decision-${key}`)) line.remove();
    }
    for (const entry of documentPage.root.querySelectorAll(".entry[aria-invalid]")) {
      entry.removeAttribute("aria-invalid");
      entry.removeAttribute("aria-describedby");
    }
    for (const edit of waiting) {
      const id = `decision-${edit.key}`;
      if (!document.getElementById(id)) this.box.append(Object.assign(this.build(edit), { id }));
      const entry = edit.typed && fields.find(edit.typed.place)?.querySelector(".entry");
      entry?.setAttribute("aria-invalid", "true");
      entry?.setAttribute("aria-describedby", id);
    }
  },

  build(edit) {
    const { reason, message, theirs } = edit.problem;
    const place = edit.typed?.place ?? edit.place;
    const isLongClash =
      reason === "clash" &&
      ["prose", "code"].includes(controls.describePlace(place).kind) &&
      edit.typed.seen.length > 40;
    const quote = (text) => {
      const description = controls.describePlace(place);
      let words = controls.toWords(description, text) || "(empty)";
      if (description.unit && /^[\d\s.,]+$/.test(words)) words += ` ${description.unit}`;
      const pieces = isLongClash ? this.markChange(edit.typed.seen, text) : [words];
      return controls.create("span", { className: "waiting-text", tabIndex: 0 }, ...pieces);
    };
    const offer = (label, decide) => {
      const button = controls.create("button", { type: "button", className: "button is-small" }, label);
      button.addEventListener("click", () => this.decide(edit, decide));
      return button;
    };
    const link = controls.create("a", { href: "#document" }, edit.label);
    link.dataset.edits = place;
    const sentence = controls.create("p", {}, link, reason === "unreadable" ? " " : ": ", message);
    const line = controls.create("div", { className: `decision is-${reason}` }, sentence);
    // An insertion's text is only the checksum of its values.
    const hasText = edit.typed || (edit.text && edit.verb !== "insert");
    if (hasText) line.append(quote(edit.typed?.text ?? pastedHtml.toPlainText(edit.text)));
    if (reason === "clash") {
      const keepMine = () => this.resend(edit, { typed: { ...edit.typed, seen: theirs } });
      const text = isLongClash && this.combine(edit.typed.seen, edit.typed.text, theirs);
      const keepBoth = () => this.resend(edit, { typed: { ...edit.typed, text, seen: theirs } });
      line.append(offer("Keep mine", keepMine), quote(theirs), offer("Keep theirs"));
      // This loses nobody's work, so it comes first.
      if (text)
        sentence.append(
          " ",
          Object.assign(offer("Keep both changes", keepBoth), { className: "button is-small is-main" }),
        );
      return line;
    }
    if (reason === "new_name") {
      line.append(offer("Add it to the catalog", () => this.resend(edit, { verb: "catalog", place })));
      if (controls.describePlace(place).suggestions === "systems") {
        line.append(offer("Add as external system", () => this.resend(edit, { verb: "external", place })));
      }
    } else if (reason === "unreadable" && controls.describePlace(place).takesWords) {
      const typed = { ...edit.typed, text: `“${edit.typed.text.trim()}”` };
      line.append(offer("Save it as text", () => this.resend(edit, { typed })));
    } else if (reason === "gone") {
      line.append(offer("Bring it back, with my text", () => this.resend(edit, { verb: "revive", place })));
    } else if (reason === "question") {
      line.append(offer("Finish the paste", () => this.resend(edit, { wantsDialog: true })));
    } else if (reason !== "unreadable") {
      line.append(offer("Try again", () => this.resend(edit, { seen_edits: documentPage.seenEdits })));
    }
    line.append(offer("Discard"));
    return line;
  },

  // Returns the passage of `seen` that differs in `text`, and what stands there instead.
  findChange(seen, text) {
    const [oldWords, words] = [seen, text].map((side) => side.split(/(\s+)/));
    const sharedCount = Math.min(oldWords.length, words.length);
    let [head, tail] = [0, 0];
    while (head < sharedCount && oldWords[head] === words[head]) head += 1;
    while (head + tail < sharedCount && oldWords.at(-1 - tail) === words.at(-1 - tail)) tail += 1;
    return {
      start: oldWords.slice(0, head).join("").length,
      end: oldWords.slice(0, oldWords.length - tail).join("").length,
      added: words.slice(head, words.length - tail).join(""),
    };
  },

  markChange(seen, text) {
    const { start, end, added } = this.findChange(seen, text);
    const before = start > 20 ? `…${seen.slice(start - 20, start)}` : seen.slice(0, start);
    const after = end + 20 < seen.length ? `${seen.slice(end, end + 20)}…` : seen.slice(end);
    return [before, controls.create("ins", {}, added), controls.create("del", {}, seen.slice(start, end)), after];
  },

  // Returns the text with both changes, or nothing if they touch each other.
  combine(seen, ...texts) {
    const [first, second] = texts
      .map((text) => this.findChange(seen, text))
      .sort((one, other) => one.start - other.start);
    if (first.end >= second.start) return "";
    return (
      seen.slice(0, first.start) +
      first.added +
      seen.slice(first.end, second.start) +
      second.added +
      seen.slice(second.end)
    );
  },

  decide(edit, act) {
    editQueue.remove(edit);
    act?.();
    const value = edit.typed && fields.find(edit.typed.place);
    if (value) fields.leave(value);
    else document.getElementById("document").focus({ preventScroll: true });
    document.dispatchEvent(new Event("document:decided"));
  },

  resend({ typed, verb, place, text, answers, label, turn, seen_edits }, changes) {
    editQueue.add({ typed, verb, place, text, answers, label, turn, seen_edits, ...changes });
  },
};
