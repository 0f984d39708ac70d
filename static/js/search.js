// The search dialog (Ctrl-K): shows results while typing. Arrow keys select one, and Enter opens it. The search page
// doesn't need this file.
"use strict";

const searchDialog = document.getElementById("jump");

const MAX_PAGE_ACTIONS = 8;

if (searchDialog) {
  const input = searchDialog.querySelector("input");
  const results = document.getElementById("jump-found");
  const listOptions = () => [...results.querySelectorAll("[role='option']")];

  const selectOption = (index) => {
    const list = listOptions();
    const selectedOption = list.length ? list[(index + list.length) % list.length] : null;
    for (const option of list) {
      option.setAttribute("aria-selected", String(option === selectedOption));
    }
    if (selectedOption) {
      input.setAttribute("aria-activedescendant", selectedOption.id);
      selectedOption.scrollIntoView({ block: "nearest" });
    } else {
      input.removeAttribute("aria-activedescendant");
    }
    input.setAttribute("aria-expanded", String(Boolean(selectedOption)));
  };
  // Returns the matching buttons and tabs of the current page. Selecting one clicks it.
  const findPageActions = (query) => {
    const prefixes = query.toLowerCase().split(/\s+/).filter(Boolean);
    const matchesQuery = (label) =>
      prefixes.every((prefix) =>
        label
          .toLowerCase()
          .split(/\s+/)
          .some((word) => word.startsWith(prefix)),
      );
    const labels = new Map();
    for (const element of document.querySelectorAll(
      "main .page-head .actions :is(a, button), main .tabs a:not([aria-current]), main .yours a.button, main [data-offered]",
    )) {
      const label = element.textContent.replace(/\s+/g, " ").trim();
      if (label && !element.closest("[hidden]") && !labels.has(label) && matchesQuery(label))
        labels.set(label, element);
    }
    return [...labels].slice(0, MAX_PAGE_ACTIONS);
  };
  const showPageActions = () => {
    const actions = findPageActions(input.value);
    if (!actions.length) return;
    let list = results.querySelector("[role='listbox']");
    if (!list) {
      list = Object.assign(document.createElement("div"), { id: "jump-list" });
      list.setAttribute("role", "listbox");
      list.setAttribute("aria-label", "Found");
      results.replaceChildren(list);
    }
    const group = document.createElement("div");
    group.setAttribute("role", "group");
    group.setAttribute("aria-label", "On this page");
    group.append(Object.assign(document.createElement("p"), { className: "kind", textContent: "On this page" }));
    actions.forEach(([label, original], index) => {
      const option = Object.assign(document.createElement("a"), {
        id: `jump-here-${index}`,
        textContent: label,
        tabIndex: -1,
      });
      option.className = "title";
      option.setAttribute("role", "option");
      option.setAttribute("aria-selected", "false");
      option.addEventListener("click", () => {
        searchDialog.close();
        original.click();
      });
      group.append(option);
    });
    list.prepend(group);
  };
  const findSelectedIndex = () => listOptions().findIndex((option) => option.getAttribute("aria-selected") === "true");

  const open = () => {
    if (searchDialog.open || document.querySelector("dialog[open]")) return;
    searchDialog.showModal();
    input.select();
    htmx.trigger(input, "opened");
  };

  document.addEventListener("keydown", (event) => {
    const isShortcut =
      (event.ctrlKey || event.metaKey) && !event.altKey && !event.shiftKey && event.key.toLowerCase() === "k";
    if (!isShortcut || event.defaultPrevented) return;
    event.preventDefault();
    open();
  });

  input.addEventListener("keydown", (event) => {
    if (event.key === "ArrowDown" || event.key === "ArrowUp") {
      event.preventDefault();
      selectOption(findSelectedIndex() + (event.key === "ArrowDown" ? 1 : -1));
    } else if (event.key === "Enter") {
      // The list may still show the results of an earlier input. The actions of this page are known without the server;
      // if none of them matches, the search page opens.
      const isCurrent = results.dataset.for === input.value;
      const selectedOption = isCurrent
        ? listOptions()[findSelectedIndex()]
        : input.value.trim() && findPageActions(input.value)[0]?.[1];
      if (!selectedOption) return;
      event.preventDefault();
      searchDialog.close();
      selectedOption.click();
    }
  });

  results.addEventListener("htmx:beforeSwap", (event) => {
    results.dataset.for = event.detail.requestConfig.parameters.q ?? "";
  });
  results.addEventListener("htmx:afterSwap", () => {
    showPageActions();
    selectOption(0);
  });
  searchDialog.addEventListener("click", (event) => {
    if (event.target === searchDialog || event.target.closest("[role='option']")) searchDialog.close();
  });
  document.querySelectorAll("[data-jumps]").forEach((button) => {
    button.hidden = false;
    button.addEventListener("click", open);
  });
}
