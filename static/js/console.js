// Keyboard shortcuts, clickable rows, copy buttons and the rail. Every page works without this file.

import { isTyping } from "./typing.js";

const queryAll = (selector, root = document) => [...root.querySelectorAll(selector)];

// --- keys ---
const shortcutPaths = {
  h: "/",
  i: "/integrations/",
  m: "/landscape/",
  s: "/systems/",
  p: "/problems/",
  l: "/problems/",
  d: "/dead-letters/",
  t: "/trail/",
  a: "/account/",
};
let prefixPressedAt = 0;

function openDialog(id) {
  const dialog = document.getElementById(id);
  if (dialog && !dialog.open) dialog.showModal();
}

function listRows() {
  return queryAll("[data-rows] tr:has(.row-link), [data-rows] > li:has(.row-link)");
}

function moveBy(step) {
  const list = listRows();
  if (!list.length) return;
  const index = list.findIndex((row) => row.classList.contains("is-at"));
  const next = list[Math.min(Math.max(index + step, 0), list.length - 1)];
  for (const row of list) {
    row.classList.toggle("is-at", row === next);
  }
  next.querySelector(".row-link").focus({ preventScroll: true });
  next.scrollIntoView({ block: "nearest" });
}

// --- moving between changes ---
function jumpBy(step) {
  const list = queryAll("[data-change]").filter((change) => change.offsetParent !== null);
  if (!list.length) return;
  const index = list.indexOf(document.activeElement.closest("[data-change]"));
  const edge = innerHeight / 4;
  const aheadIndex = list.findIndex((change) => change.getBoundingClientRect().top > edge);
  const from = step > 0 ? (aheadIndex < 0 ? list.length : aheadIndex) : (aheadIndex < 0 ? list.length : aheadIndex) - 1;
  const nextIndex = index >= 0 ? index + step : from;
  const next = list[Math.min(Math.max(nextIndex, 0), list.length - 1)];
  for (const change of queryAll(".is-at[data-change]")) {
    change.classList.remove("is-at");
  }
  next.classList.add("is-at");
  next.focus({ preventScroll: true });
  next.scrollIntoView({ block: "center" });
}

const keys = {
  "/": () => queryAll("[data-key='/']").pop()?.focus(),
  "?": () => openDialog("keys-dialog"),
  j: () => moveBy(1),
  k: () => moveBy(-1),
  n: () => jumpBy(1),
  p: () => jumpBy(-1),
  e: () => document.querySelector("a[data-key='e']")?.click(),
};

document.addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === "Escape") {
    for (const menu of queryAll("details.menu[open]")) {
      if (menu.contains(document.activeElement)) menu.querySelector("summary").focus();
      menu.removeAttribute("open");
    }
    return;
  }
  if (isTyping(event.target) || document.querySelector("dialog[open]")) return;
  if (Date.now() - prefixPressedAt < 1200 && shortcutPaths[event.key]) {
    event.preventDefault();
    location.assign(shortcutPaths[event.key]);
    return;
  }
  prefixPressedAt = event.key === "g" ? Date.now() : 0;
  if (keys[event.key]) {
    event.preventDefault();
    keys[event.key]();
  }
});

// --- clicks ---
document.addEventListener("click", (event) => {
  const opener = event.target.closest("[data-opens]");
  if (opener) openDialog(opener.dataset.opens);

  const revealer = event.target.closest("[data-reveals]");
  if (revealer) {
    revealer.ariaPressed = String(revealer.ariaPressed === "false");
    revealer.form.elements[revealer.dataset.reveals].type = revealer.ariaPressed === "true" ? "text" : "password";
  }

  const copier = event.target.closest("[data-copies]");
  if (copier) copy(copier);

  queryAll("details.menu[open]").forEach((menu) => {
    if (!menu.contains(event.target)) menu.removeAttribute("open");
  });
});

async function copy(button) {
  const source = document.getElementById(button.dataset.copies);
  await navigator.clipboard.writeText(source.textContent.trim());
  const label = button.textContent;
  button.textContent = "Copied";
  setTimeout(() => {
    button.textContent = label;
  }, 1500);
}

// --- the rail marks the visible section ---
function followRail(rail) {
  const markCurrentLink = () => {
    const links = new Map(queryAll("a[href^='#']", rail).map((link) => [link.hash.slice(1), link]));
    const headings = [...links.keys()].map((id) => document.getElementById(id)).filter(Boolean);
    const edge = window.innerHeight / 4;
    const atEnd = window.innerHeight + window.scrollY >= document.documentElement.scrollHeight - 2;
    const headingsAbove = headings.filter((heading) => heading.getBoundingClientRect().top < edge);
    const currentHeading = atEnd ? headings.at(-1) : (headingsAbove.at(-1) ?? headings[0]);
    links.forEach((link, id) => {
      const isCurrent = currentHeading?.id === id;
      link.classList.toggle("is-here", isCurrent);
      if (isCurrent) link.setAttribute("aria-current", "location");
      else link.removeAttribute("aria-current");
    });
  };
  let isQueued = false;
  addEventListener(
    "scroll",
    () => {
      if (isQueued) return;
      isQueued = true;
      requestAnimationFrame(() => {
        isQueued = false;
        markCurrentLink();
      });
    },
    { passive: true },
  );
  document.addEventListener("document:drawn", markCurrentLink);
  markCurrentLink();
}

// --- lists that filter while typing leave empty parameters out of the URL ---
document.addEventListener("htmx:configRequest", (event) => {
  if (!event.target.matches("form[data-lean]")) return;
  const parameters = event.detail.parameters;
  for (const [name, value] of Object.entries(parameters)) if (value === "") delete parameters[name];
});

// --- after a session has ended, the next action opens the sign-in page, except in the editor, which shows a message
// ---
document.addEventListener("htmx:responseError", (event) => {
  const { xhr, requestConfig } = event.detail;
  const isUserAction = requestConfig.triggeringEvent?.isTrusted && !document.querySelector("[data-sheet]");
  if (xhr.status === 401 && isUserAction) location.reload();
});

// --- collapsed sections are opened for printing ---
addEventListener("beforeprint", () =>
  queryAll("details.fold:not([open])").forEach((fold) => {
    fold.open = true;
    fold.dataset.unfolded = "";
  }),
);
addEventListener("afterprint", () =>
  queryAll("details[data-unfolded]").forEach((fold) => {
    fold.open = false;
    delete fold.dataset.unfolded;
  }),
);

// On a narrow screen, scroll to the current tab, which may be outside the visible area.
queryAll(".tabs").forEach((bar) => {
  const currentTab = bar.querySelector("[aria-current]");
  if (currentTab) bar.scrollLeft = currentTab.offsetLeft + currentTab.offsetWidth - bar.clientWidth + 8;
});

// Only regions that can be scrolled need the keyboard focus.
const regions = queryAll(".table-wrap[tabindex], .code[tabindex], .diagram[tabindex]:not(.document *)");
const updateTabStops = () =>
  regions.forEach((region) => {
    if (region.scrollWidth <= region.clientWidth && region.scrollHeight <= region.clientHeight)
      region.removeAttribute("tabindex");
    else region.setAttribute("tabindex", "0");
  });
updateTabStops();
window.addEventListener("resize", updateTabStops);
queryAll("[data-follows]").forEach(followRail);
queryAll("button[data-opens][hidden], button[data-copies][hidden], [data-needs-script][hidden]").forEach((button) => {
  button.hidden = false;
});
if (matchMedia("(max-width: 64rem)").matches)
  queryAll("details[data-folds-when-narrow]").forEach((details) => {
    details.open = false;
  });

// The banner renews the parts that show the current reading, except in a hidden page and where someone works.
document.addEventListener("htmx:beforeRequest", (event) => {
  if (event.target.id === "banner" && document.hidden) event.preventDefault();
});
document.addEventListener("htmx:oobBeforeSwap", ({ detail }) => {
  const isInUse = ":has(.menu[open]), #comparison:has(details[open], :focus)";
  if (detail.target.matches(isInUse)) detail.shouldSwap = false;
  if (detail.target.matches("#promise-list:has(.fold[open])")) {
    detail.fragment.querySelector(".fold")?.setAttribute("open", "");
  }
});
document.addEventListener("htmx:beforeSwap", ({ detail }) => {
  if (!detail.requestConfig.elt.matches("#banner, #board[hx-select]")) return;
  if (detail.target.matches(":has(.menu[open])")) detail.shouldSwap = false;
  else keepFocus();
});

// htmx only gives the focus back to elements that have an ID.
function keepFocus() {
  const part = document.activeElement.closest("#banner, #answer, #promise-list, #board, #problems-head");
  if (!part) return;
  const listControls = () => queryAll(`#${part.id} :is(a, summary)`);
  const index = listControls().indexOf(document.activeElement);
  setTimeout(() => {
    if (document.activeElement === document.body) listControls()[index]?.focus({ preventScroll: true });
  });
}
