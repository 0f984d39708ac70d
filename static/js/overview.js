// Draws the small chart under each figure of the overview.
"use strict";

(() => {
  const REFRESH_MS = 15000;
  const [WIDTH, HEIGHT] = [100, 30];
  // A signed level that is more than this many times the highest value would flatten the curve.
  const MAX_LEVEL_FACTOR = 20;

  // Links to a section of the document were made before it had an address of its own.
  const documentUrl = document.querySelector("[data-document]").dataset.document;
  if (location.hash && !location.search && !document.getElementById(location.hash.slice(1))) {
    const isShownOnRequest = ["#observed", "#checks"].includes(location.hash);
    location.replace((isShownOnRequest ? `?show=${location.hash.slice(1)}` : documentUrl) + location.hash);
  }

  let health = null;

  function addPath(chart, name, steps) {
    const path = document.createElementNS(chart.namespaceURI, "path");
    path.setAttribute("class", name);
    path.setAttribute("d", steps);
    chart.append(path);
  }

  function draw(chart) {
    const values = health.series[chart.dataset.measure];
    const peak = Math.max(0, ...values);
    const level = health.levels[chart.dataset.measure];
    const hasLevel = level !== undefined && (!peak || level <= MAX_LEVEL_FACTOR * peak);
    const top = chart.dataset.measure === "budget_percent" ? 100 : Math.max(peak, hasLevel ? level : 0) * 1.25 || 1;
    const findY = (value) => HEIGHT - 1 - (Math.max(value, 0) / top) * (HEIGHT - 1);
    let [line, area] = ["", ""];
    // An interval without a value is a gap, so each run of values has its own line and area.
    for (const [index, value] of values.entries()) {
      if (value === null) continue;
      const x = (index / (values.length - 1)) * WIDTH;
      const isFirst = (values[index - 1] ?? null) === null;
      const isLast = (values[index + 1] ?? null) === null;
      line += `${isFirst ? "M" : "L"}${x} ${findY(value)}${isFirst ? "h0" : ""}`;
      area += `${isFirst ? `M${x} ${HEIGHT}` : ""}L${x} ${findY(value)}${isLast ? `V${HEIGHT}Z` : ""}`;
    }
    chart.replaceChildren();
    addPath(chart, "area", area);
    if (hasLevel && line) addPath(chart, "level", `M0 ${findY(level)}H${WIDTH}`);
    addPath(chart, "line", line);
  }

  function drawAll() {
    if (health) document.querySelectorAll(".trend").forEach(draw);
  }

  async function refresh() {
    const url = document.querySelector("[data-history]")?.dataset.history;
    if (!url) return;
    try {
      health = await (await fetch(url)).json();
    } catch {
      health = null; // The next renewal of the figures leaves the charts empty.
    }
    drawAll();
  }

  document.addEventListener("htmx:oobAfterSwap", drawAll);
  refresh();
  setInterval(() => document.hidden || refresh(), REFRESH_MS);
})();
