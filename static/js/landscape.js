// The landscape map: zooming, dragging, the panel of a selection, and live state. Without this file, it is a scrollable
// image with links.
"use strict";

const PANEL_WIDTH = 368;
// The smallest text has 12 px, and is first shown with at least 11.
const LEGIBLE_SCALE = 0.92;

// Returns null if the request fails, or if the session has ended.
async function fetchText(url) {
  try {
    const response = await fetch(url);
    return response.ok && !response.redirected ? await response.text() : null;
  } catch {
    return null;
  }
}

function setUpMap(frame) {
  const map = frame.querySelector("svg.map");
  const tools = document.querySelector(".map-tools");
  const naturalSize = { width: map.viewBox.baseVal.width, height: map.viewBox.baseVal.height };
  const minScale = Math.min(0.2, computeFitScale());
  const maxScale = 3;
  let scale = 1;

  // --- zoom ---
  function zoomTo(newScale, x = frame.clientWidth / 2, y = frame.clientHeight / 2) {
    const oldScale = scale;
    scale = Math.min(Math.max(newScale, minScale), maxScale);
    map.setAttribute("width", naturalSize.width * scale);
    map.setAttribute("height", naturalSize.height * scale);
    frame.scrollLeft = (frame.scrollLeft + x) * (scale / oldScale) - x;
    frame.scrollTop = (frame.scrollTop + y) * (scale / oldScale) - y;
  }
  function computeFitScale() {
    const heightOnFirstScreen = window.innerHeight - frame.getBoundingClientRect().top - window.scrollY;
    const maxHeight = Number.parseFloat(getComputedStyle(frame).maxHeight) || Infinity;
    const height = Math.min(Math.max(heightOnFirstScreen, window.innerHeight / 2), maxHeight);
    return Math.min((frame.clientWidth - 28) / naturalSize.width, (height - 28) / naturalSize.height, 1.5);
  }
  const zoomActions = {
    in: () => zoomTo(scale * 1.25),
    out: () => zoomTo(scale / 1.25),
    fit: () => zoomTo(computeFitScale()),
  };

  tools.hidden = false;
  tools.addEventListener("click", (event) => {
    const button = event.target.closest("[data-zoom]");
    if (button) zoomActions[button.dataset.zoom]();
  });
  frame.addEventListener(
    "wheel",
    (event) => {
      if (!event.ctrlKey && !event.metaKey) return;
      event.preventDefault();
      const box = frame.getBoundingClientRect();
      zoomTo(scale * (event.deltaY < 0 ? 1.1 : 1 / 1.1), event.clientX - box.left, event.clientY - box.top);
    },
    { passive: false },
  );
  frame.addEventListener("keydown", (event) => {
    const action = { "+": "in", "=": "in", "-": "out", 0: "fit" }[event.key];
    if (!action || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    zoomActions[action]();
  });

  // --- drag ---
  let drag = null;
  frame.addEventListener("pointerdown", (event) => {
    if (event.button !== 0 || event.pointerType === "touch") return;
    drag = { x: event.clientX, y: event.clientY, left: frame.scrollLeft, top: frame.scrollTop, moved: false };
  });
  window.addEventListener("pointermove", (event) => {
    if (!drag) return;
    const [dx, dy] = [event.clientX - drag.x, event.clientY - drag.y];
    if (!drag.moved && Math.hypot(dx, dy) < 5) return;
    drag.moved = true;
    frame.classList.add("is-held");
    frame.scrollLeft = drag.left - dx;
    frame.scrollTop = drag.top - dy;
  });
  window.addEventListener("pointerup", () => {
    // Ignore the click at the end of a drag, which would follow a link below the mouse.
    if (drag?.moved)
      window.addEventListener(
        "click",
        (event) => {
          event.preventDefault();
          event.stopPropagation();
        },
        { capture: true, once: true },
      );
    setTimeout(() => {
      drag = null;
      frame.classList.remove("is-held");
    });
  });
  map.addEventListener("dragstart", (event) => event.preventDefault());

  // --- the lines of a box ---
  function highlight(place) {
    const isConnected = (line) =>
      place && (line.dataset.from === place.dataset.place || line.dataset.to === place.dataset.place);
    for (const line of map.querySelectorAll(".map-line")) {
      line.classList.toggle("is-lit", Boolean(isConnected(line)));
    }
    map.classList.toggle("has-lit", Boolean(place));
  }
  for (const kind of ["pointerover", "focusin"])
    map.addEventListener(kind, (event) => highlight(event.target.closest(".map-place")));
  for (const kind of ["pointerleave", "focusout"]) map.addEventListener(kind, () => highlight(null));

  // --- the panel ---
  const panel = document.querySelector(".map-panel");
  let selected = null;
  async function loadPanel(element) {
    const url = new URL(location);
    url.searchParams.set("selected", element.dataset.place ?? element.dataset.line);
    const html = await fetchText(url);
    if (element !== selected) return;
    panel.innerHTML = html ?? "<p>This could not be loaded. Reload the page.</p>";
  }
  async function select(element) {
    selected?.classList.remove("is-selected");
    selected = element;
    if (!element) {
      panel.hidden = true;
      return;
    }
    element.classList.add("is-selected");
    await loadPanel(element);
    if (element !== selected) return;
    const [box, frameBox] = [element.getBoundingClientRect(), frame.getBoundingClientRect()];
    const hasRoom = frame.clientWidth - map.getBoundingClientRect().width > PANEL_WIDTH;
    panel.classList.toggle("is-left", !hasRoom && box.x + box.width / 2 > frameBox.x + frameBox.width / 2);
    panel.hidden = false;
    panel.focus({ preventScroll: true });
  }
  function closePanel() {
    selected?.querySelector("a")?.focus({ preventScroll: true });
    select(null);
  }
  map.addEventListener("click", (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    select(event.target.closest(".map-place, .map-line"));
  });
  panel.addEventListener("click", (event) => event.target.closest("[data-closes-panel]") && closePanel());
  frame.parentElement.addEventListener("keydown", (event) => event.key === "Escape" && closePanel());

  // --- live state ---
  async function refreshLines() {
    if (document.hidden) return;
    const html = await fetchText(location.href);
    const newPage = new DOMParser().parseFromString(html ?? "", "text/html");
    const [failing, newFailing] = [document, newPage].map((page) => page.getElementById("failing"));
    if (newFailing && newFailing.textContent !== failing.textContent) failing.replaceWith(newFailing);
    const newLines = newPage.querySelectorAll("[data-line]");
    const newLinesByKey = new Map([...newLines].map((line) => [line.dataset.line, line]));
    for (const line of map.querySelectorAll("[data-line]:is(.is-good, .is-warn, .is-bad, .is-unknown)")) {
      const newLine = newLinesByKey.get(line.dataset.line);
      for (const level of ["is-good", "is-warn", "is-bad"])
        line.classList.toggle(level, Boolean(newLine?.classList.contains(level)));
      line.classList.toggle("is-unknown", !line.matches(".is-good, .is-warn, .is-bad"));
      for (const part of ["title", ".map-status"]) {
        line.querySelector(part)?.replaceChildren(newLine?.querySelector(part)?.textContent ?? "unknown");
      }
    }
    if (selected && !panel.querySelector(":focus")) loadPanel(selected);
  }
  if (map.querySelector(".map-status")) setInterval(refreshLines, 30_000);

  zoomTo(Math.max(computeFitScale(), LEGIBLE_SCALE), 0, 0);
  const first =
    map.querySelector(".map-line.is-bad") ?? map.querySelector(".is-focus") ?? map.querySelector(".map-place");
  const firstBox = first.getBBox();
  frame.scrollTo(
    (firstBox.x + firstBox.width / 2) * scale - frame.clientWidth / 2,
    firstBox.y * scale - frame.clientHeight / 2,
  );
}

// A line for several integrations links to a row in the list, which may be collapsed.
function unfold() {
  const row = location.hash.startsWith("#line-") && document.getElementById(location.hash.slice(1));
  if (!row) return;
  document.getElementById("lines").open = true;
  row.scrollIntoView({ block: "center" });
}

document.querySelectorAll(".map-frame").forEach(setUpMap);
addEventListener("hashchange", unfold);
unfold();
