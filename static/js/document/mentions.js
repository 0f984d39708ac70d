// Offers names after an @ in a comment or in prose.

import { choiceList } from "./choice-list.js";
import { controls } from "./controls.js";

const url = document.getElementById("comment-template")?.dataset.peopleUrl;

// Returns what follows the @ up to the caret, or nothing outside a name.
const readStart = (typing) => /(?:^|[\s(])@([\p{L}\d._-]{0,40})$/u.exec(typing.readTextBefore())?.[1];

function buildChoice(typing, { username, name }, people) {
  // A full name would notify all its namesakes.
  const mention = people.filter((person) => person.name === name).length > 1 ? username : name;
  return {
    content: [name, controls.create("span", { className: "soft" }, ` @${username}`)],
    take() {
      const start = readStart(typing);
      if (start !== undefined) typing.replaceBefore(start.length, `${mention} `);
    },
  };
}

// Besides what the list of choices needs, `typing` reads and replaces the text before the caret.
export async function offerNames(typing) {
  const start = readStart(typing);
  if (start === undefined || !url) return;
  const request = fetch(`${url}?q=${encodeURIComponent(start)}`).then((response) => response.json());
  const { people = [] } = await request.catch(() => ({}));
  if (typing.element !== document.activeElement || start !== readStart(typing)) return;
  const choices = people.map((person) => buildChoice(typing, person, people));
  choiceList.show(typing, "People", choices);
}

document.addEventListener("input", ({ target: textarea }) => {
  if (textarea !== document.activeElement || !textarea.matches("[data-prose], [data-comments] [name=text]")) return;
  choiceList.close();
  offerNames({
    element: textarea,
    getBox: () => textarea.getBoundingClientRect(),
    readTextBefore: () => textarea.value.slice(0, textarea.selectionStart),
    replaceBefore: (length, text) => controls.replaceText(textarea, text, textarea.selectionStart - length),
  });
});
