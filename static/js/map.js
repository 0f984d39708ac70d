// The map: zooming, dragging, the panel of a selection, and live state. Without this file, it is a scrollable
// image with links.
"use strict";

const PARTS = "[data-place], [data-line]";
const LEGEND_HEIGHT = 56;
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

function getPosition(element) {
  const shape = element.querySelector(".map-box, .map-path");
  return ["x", "y", "d"].map((name) => shape.getAttribute(name)).join();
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
    const heightOnFirstScreen = window.innerHeight - frame.getBoundingClientRect().top - window.scrollY - LEGEND_HEIGHT;
    const maxHeight = Number.parseFloat(getComputedStyle(frame).maxHeight) || Infinity;
    const height = Math.min(Math.max(heightOnFirstScreen, window.innerHeight / 2), maxHeight);
    return Math.min((frame.clientWidth - 28) / naturalSize.width, (height - 28) / naturalSize.height, 1.1);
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
  // Those of a selected box stay lit, so that they can be followed while scrolling.
  function highlight(pointedPlace) {
    const place = pointedPlace ?? map.querySelector(".map-place.is-selected");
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
  async function select(element, { takesFocus = false } = {}) {
    selected?.classList.remove("is-selected");
    selected = element;
    element?.classList.add("is-selected");
    highlight(null);
    if (!element) {
      panel.hidden = true;
      return;
    }
    await loadPanel(element);
    if (element !== selected) return;
    const [box, frameBox] = [element.getBoundingClientRect(), frame.getBoundingClientRect()];
    panel.classList.toggle("is-left", box.x + box.width / 2 > frameBox.x + frameBox.width / 2);
    panel.hidden = false;
    if (takesFocus) panel.focus({ preventScroll: true });
  }
  function closePanel() {
    selected?.querySelector("a")?.focus({ preventScroll: true });
    select(null);
  }
  map.addEventListener("click", (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    select(event.target.closest(PARTS), { takesFocus: true });
  });
  frame.addEventListener("focusin", (event) => {
    if (event.target.matches("a:focus-visible")) select(event.target.closest(PARTS));
  });
  panel.addEventListener("click", (event) => event.target.closest("[data-closes-panel]") && closePanel());
  frame.parentElement.addEventListener("keydown", (event) => event.key === "Escape" && closePanel());

  // --- live state ---
  async function refreshStates() {
    if (document.hidden) return;
    const html = await fetchText(location.href);
    const newPage = new DOMParser().parseFromString(html ?? "", "text/html");
    const [failing, newFailing] = [document, newPage].map((page) => page.getElementById("failing"));
    if (newFailing && newFailing.textContent !== failing.textContent) failing.replaceWith(newFailing);
    const getKey = (element) => element.dataset.place ?? element.dataset.line;
    const newElements = new Map([...newPage.querySelectorAll(PARTS)].map((element) => [getKey(element), element]));
    for (const element of map.querySelectorAll(PARTS)) {
      const newElement = newElements.get(getKey(element));
      // After a change of design, the new drawing belongs to another layout.
      const fits = newElement && getPosition(newElement) === getPosition(element);
      const drawing = element.querySelector("g");
      if (fits) {
        drawing.replaceWith(newElement.querySelector("g"));
        if (element.dataset.line) element.querySelector("a").ariaLabel = newElement.querySelector("a").ariaLabel;
      } else {
        drawing.setAttribute("class", "is-unknown");
        drawing.querySelector(".mark")?.remove();
        drawing.querySelector(".map-status, :scope > title").replaceChildren("Reload the page");
      }
    }
    if (selected && !panel.querySelector(":focus")) loadPanel(selected);
  }
  setInterval(refreshStates, 30_000);

  zoomTo(Math.max(computeFitScale(), LEGIBLE_SCALE), 0, 0);
  const first =
    map.querySelector(".map-place .is-bad") ?? map.querySelector(".is-focus") ?? map.querySelector(".map-place");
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
