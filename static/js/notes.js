// Draws the Mermaid blocks of notes. A sandboxed frame does the drawing, and the page shows the result as a picture,
// in which nothing runs.

const frameUrl = document.querySelector("script[data-frame]").dataset.frame;
const answers = new Map();
const waiting = [];
let loadedFrame;

function openFrame() {
  const frame = Object.assign(document.createElement("iframe"), {
    src: frameUrl,
    className: "diagram-frame",
    title: "Draws diagrams",
    tabIndex: -1,
    ariaHidden: "true",
  });
  frame.sandbox = "allow-scripts";
  addEventListener("message", ({ source, data }) => {
    if (source === frame.contentWindow) waiting[data.number]?.(data);
  });
  document.body.append(frame);
  return new Promise((resolve) => frame.addEventListener("load", () => resolve(frame)));
}

async function requestDrawing(text) {
  loadedFrame ??= openFrame();
  const frame = await loadedFrame;
  return new Promise((resolve) => frame.contentWindow.postMessage({ number: waiting.push(resolve) - 1, text }, "*"));
}

function build(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

// Returns the picture, or a paragraph that says why there is none.
export async function drawDiagram(text) {
  if (!answers.has(text)) answers.set(text, requestDrawing(text));
  const { svg, problem } = await answers.get(text);
  if (problem !== undefined) return build("p", { className: "soft small" }, `This diagram can't be drawn. ${problem}`);
  const picture = build("img", {
    src: `data:image/svg+xml,${encodeURIComponent(svg)}`,
    alt: "Diagram. Its text follows.",
  });
  return build("div", { className: "drawing", tabIndex: 0 }, picture);
}

async function draw(code) {
  const block = code.parentElement;
  code.className = "";
  const drawing = await drawDiagram(code.textContent);
  block.before(drawing);
  if (!drawing.matches(".drawing")) return;
  const fold = build("details", { className: "fold small" }, build("summary", {}, "Diagram as text"));
  block.replaceWith(fold);
  fold.append(block);
}

const drawAll = () => document.querySelectorAll(".free-text code.language-mermaid").forEach(draw);
document.addEventListener("document:drawn", drawAll);
document.addEventListener("htmx:afterSettle", drawAll);
drawAll();
