// Runs in a sandboxed frame: draws the Mermaid text that the page sends, and answers with SVG.
"use strict";

mermaid.initialize({
  startOnLoad: false,
  securityLevel: "strict",
  htmlLabels: false,
  theme: "neutral",
  fontFamily: "Arial, sans-serif",
  sequence: { mirrorActors: false },
});

async function draw(number, source) {
  const { svg } = await mermaid.render(`diagram-${number}`, source);
  const picture = new DOMParser().parseFromString(svg, "text/html").querySelector("svg");
  const { width, height } = picture.viewBox.baseVal;
  picture.setAttribute("width", Math.ceil(width));
  picture.setAttribute("height", Math.ceil(height));
  return new XMLSerializer().serializeToString(picture);
}

function describeError({ message }) {
  const line = /error on line (\d+)/i.exec(message)?.[1];
  return line ? `Line ${line} can't be read.` : String(message).split("\n")[0];
}

addEventListener("message", async ({ source, data: { number, text } }) => {
  if (source !== parent) return;
  try {
    parent.postMessage({ number, svg: await draw(number, text) }, "*");
  } catch (error) {
    parent.postMessage({ number, problem: describeError(error) }, "*");
  }
});
