// Conveniences for creating an integration from a file or template. Everything also works without this file.
"use strict";

// Selecting an option checks the checkbox that the menu belongs to.
const checkBoxOf = (menu) => {
  const box = document.getElementById(menu.dataset?.ticks ?? "");
  if (box && menu.value) box.checked = true;
};
document.addEventListener("change", (event) => checkBoxOf(event.target));
// An option may have been selected before this script was loaded. Ignore menus that still have their initial option.
for (const menu of document.querySelectorAll("select[data-ticks]")) {
  if (!menu.selectedOptions[0]?.defaultSelected) checkBoxOf(menu);
}

// One box ticks all live settings of its block, and shows whether they are.
document.addEventListener("change", ({ target }) => {
  const block = target.closest(".live-block:has([data-ticks-all])");
  if (!block) return;
  const [all, ...boxes] = block.querySelectorAll("[type=checkbox]");
  if (target === all) for (const box of boxes) box.checked = all.checked;
  else all.checked = boxes.every((box) => box.checked);
});

// A long list of operations can be narrowed down. Hidden boxes keep their ticks.
for (const search of document.querySelectorAll("[data-finds-ticks]")) {
  search.hidden = false;
  search.addEventListener("input", () => {
    const wanted = search.value.trim().toLowerCase();
    for (const label of search.closest("fieldset").querySelectorAll("label")) {
      label.hidden = !label.textContent.toLowerCase().includes(wanted);
    }
  });
}

// The name that the server gives a new integration is shown until the user types another.
const newForm = document.getElementById("begin");
const namePlaceholder = newForm?.elements.name.placeholder;
newForm?.addEventListener("input", () => {
  const { consumer, provider, start, name } = newForm.elements;
  const ends = [consumer.value.trim(), provider.value.trim()];
  if (["events", "amqp"].includes(start.value)) ends.reverse();
  name.placeholder = ends.every(Boolean) ? ends.join(" to ") : namePlaceholder;
});

// A file describes its own protocol, so it replaces the preselected one. A protocol that was clicked stays.
newForm?.addEventListener("click", ({ target }) => {
  if (target.name === "start") newForm.querySelector("[data-preselected]")?.removeAttribute("data-preselected");
});
newForm?.addEventListener("input", ({ target }) => {
  const preselected = newForm.querySelector("[data-preselected] :checked:default");
  if (preselected && ["file", "text"].includes(target.name)) preselected.checked = false;
});

// Open sections stay open when the preview is updated.
const listFolds = () => [...document.querySelectorAll("#preview details")];
const getFoldTitle = (fold) => fold.querySelector("summary .what, summary")?.textContent.replace(/\d+/g, "").trim();
let openTitles = new Set();
document.addEventListener("htmx:beforeSwap", () => {
  openTitles = new Set(
    listFolds()
      .filter((fold) => fold.open)
      .map(getFoldTitle),
  );
});
document.addEventListener("htmx:afterSwap", () => {
  for (const fold of listFolds()) if (openTitles.has(getFoldTitle(fold))) fold.open = true;
});

// A new integration's slug is derived from its name until the user enters one. Names with other letters are converted
// by the server, which also does this for imported files.
const LETTERS = { ß: "ss", ø: "o", ł: "l", đ: "d", ð: "d", þ: "th", æ: "ae", œ: "oe", ı: "i", ħ: "h", ŋ: "ng", ŧ: "t" };
const slug = document.querySelector("input[data-slug-of]");
if (slug) {
  const name = document.getElementById(slug.dataset.slugOf);
  let isCustom = slug.value !== "";
  slug.addEventListener("input", () => {
    isCustom = slug.value !== "";
  });
  name.addEventListener("input", () => {
    if (!isCustom) {
      const normalizedName = name.value
        .replace(/→/g, " to ")
        .normalize("NFKD")
        .toLowerCase()
        .replace(/[\u0300-\u036f]/g, "")
        .replace(/[ßøłđðþæœıħŋŧ]/g, (letter) => LETTERS[letter]);
      slug.value = /\P{ASCII}/u.test(normalizedName.replace(/\P{L}/gu, ""))
        ? ""
        : normalizedName
            .replace(/[^a-z0-9]+/g, "-")
            .replace(/^-+|-+$/g, "")
            .slice(0, 100)
            .replace(/-+$/, "");
    }
  });
}
