// The search dialog (Ctrl-K): shows results while typing. Arrow keys select one, and Enter opens it. The search page
// doesn't need this file.
"use strict";

const jump = document.getElementById("jump");

const MAX_OFFERED = 8;

if (jump) {
  const input = jump.querySelector("input");
  const found = document.getElementById("jump-found");
  const options = () => [...found.querySelectorAll("[role='option']")];

  const choose = (at) => {
    const list = options();
    const chosen = list.length ? list[(at + list.length) % list.length] : null;
    list.forEach((option) => option.setAttribute("aria-selected", String(option === chosen)));
    if (chosen) {
      input.setAttribute("aria-activedescendant", chosen.id);
      chosen.scrollIntoView({ block: "nearest" });
    } else {
      input.removeAttribute("aria-activedescendant");
    }
    input.setAttribute("aria-expanded", String(Boolean(chosen)));
  };
  // Returns the matching buttons and tabs of the current page. Selecting one clicks it.
  const offered = (typed) => {
    const wanted = typed.toLowerCase().split(/\s+/).filter(Boolean);
    const fits = (label) => wanted.every((each) => label.toLowerCase().split(/\s+/).some((word) => word.startsWith(each)));
    const labels = new Map();
    for (const each of document.querySelectorAll("main .page-head .actions :is(a, button), main .tabs a:not([aria-current]), main .yours a.button, main [data-offered]")) {
      const label = each.textContent.replace(/\s+/g, " ").trim();
      if (label && !each.closest("[hidden]") && !labels.has(label) && fits(label)) labels.set(label, each);
    }
    return [...labels].slice(0, MAX_OFFERED);
  };
  const offer = () => {
    const here = offered(input.value);
    if (!here.length) return;
    let list = found.querySelector("[role='listbox']");
    if (!list) {
      list = Object.assign(document.createElement("div"), { id: "jump-list" });
      list.setAttribute("role", "listbox");
      list.setAttribute("aria-label", "Found");
      found.replaceChildren(list);
    }
    const group = document.createElement("div");
    group.setAttribute("role", "group");
    group.setAttribute("aria-label", "On this page");
    group.append(Object.assign(document.createElement("p"), { className: "kind", textContent: "On this page" }));
    here.forEach(([label, original], at) => {
      const option = Object.assign(document.createElement("a"), { id: `jump-here-${at}`, textContent: label, tabIndex: -1 });
      option.className = "title";
      option.setAttribute("role", "option");
      option.setAttribute("aria-selected", "false");
      option.addEventListener("click", () => { jump.close(); original.click(); });
      group.append(option);
    });
    list.prepend(group);
  };
  const chosenAt = () => options().findIndex((option) => option.getAttribute("aria-selected") === "true");

  const open = () => {
    if (jump.open || document.querySelector("dialog[open]")) return;
    jump.showModal();
    input.select();
    htmx.trigger(input, "opened");
  };

  document.addEventListener("keydown", (event) => {
    const asked = (event.ctrlKey || event.metaKey) && !event.altKey && !event.shiftKey && event.key.toLowerCase() === "k";
    if (!asked) return;
    event.preventDefault();
    open();
  });

  input.addEventListener("keydown", (event) => {
    if (event.key === "ArrowDown" || event.key === "ArrowUp") {
      event.preventDefault();
      choose(chosenAt() + (event.key === "ArrowDown" ? 1 : -1));
    } else if (event.key === "Enter") {
      // The list may still show the results of an earlier input. The actions of this page are known without the server;
      // if none of them matches, the search page opens.
      const isCurrent = found.dataset.for === input.value;
      const chosen = isCurrent ? options()[chosenAt()] : input.value.trim() && offered(input.value)[0]?.[1];
      if (!chosen) return;
      event.preventDefault();
      jump.close();
      chosen.click();
    }
  });

  found.addEventListener("htmx:beforeSwap", (event) => {
    found.dataset.for = event.detail.requestConfig.parameters.q ?? "";
  });
  found.addEventListener("htmx:afterSwap", () => { offer(); choose(0); });
  jump.addEventListener("click", (event) => {
    if (event.target === jump || event.target.closest("[role='option']")) jump.close();
  });
  document.querySelectorAll("[data-jumps]").forEach((button) => {
    button.hidden = false;
    button.addEventListener("click", open);
  });
}
