// Shows *Submit* as a dialog over the document, after everything that was typed is saved.

import { connection } from "./connection.js";
import { decisions } from "./decisions.js";
import { editQueue } from "./edit-queue.js";
import { paragraphs } from "./paragraphs.js";
import { prose } from "./prose.js";
import { remark } from "./remarks.js";
import { syncing } from "./syncing.js";

const findDialog = () => document.getElementById("submit-dialog");

async function openDialog() {
  for (const form of document.querySelectorAll(".new-paragraph")) await paragraphs.finish(form);
  await prose.pasting;
  await syncing.flush();
  if (editQueue.edits.length) {
    remark("You can submit once everything is saved.");
    decisions.box.querySelector("a")?.click();
    return;
  }
  const url = document.querySelector("[data-submits]")?.href;
  const reply = url && (await connection.request(url));
  if (reply?.body) showDialog(reply.body);
  else if (reply?.state === "offline") remark(reply.message);
  else if (url) location.assign(url);
}

function showDialog(html) {
  const earlierDialog = findDialog();
  earlierDialog?.remove();
  document.body.insertAdjacentHTML("beforeend", html);
  const { elements } = findDialog().querySelector("form");
  for (const { name, value } of earlierDialog?.querySelectorAll("textarea") ?? []) {
    if (elements[name]) elements[name].value = value;
  }
  findDialog().showModal();
}

// What the server would refuse is pointed out before the password is sent.
function findMissingAnswer({ elements }) {
  const reasons = elements.justification?.value.trim()
    ? []
    : [...elements].filter(({ name }) => name.startsWith("why:"));
  return [...reasons, elements.change_note].find((field) => !field.value.trim());
}

document.addEventListener("click", (event) => {
  if (event.target.closest("[data-submits]")) openDialog();
  else if (event.target.closest("[data-closes]")) findDialog().close();
  else return;
  event.preventDefault();
});

document.addEventListener("submit", (event) => {
  const form = event.target;
  if (!findDialog()?.contains(form)) return;
  if ("command" in form.dataset) {
    openDialog();
    return;
  }
  const missingAnswer = findMissingAnswer(form);
  if (!missingAnswer) return;
  missingAnswer.required = true;
  if (!missingAnswer.reportValidity()) event.preventDefault();
});

if (new URLSearchParams(location.search).has("submit")) {
  history.replaceState(null, "", location.pathname);
  openDialog();
}
