// Draws the charts of an integration's health with uPlot, and loads their data again while the page is visible.
"use strict";

(() => {
  const REFRESH_MS = 15000;
  const MARK_STYLES = { release: ["--ink-faint", []], override: ["--warn", [4, 3]], alert: ["--warn", [2, 2]] };
  const WHOLE_STEPS = [...Array(12).keys()].flatMap((power) => [1, 2, 5].map((step) => step * 10 ** power));
  const numbers = new Intl.NumberFormat("en", { maximumFractionDigits: 2 });
  const shortNumbers = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 1 });
  const clock = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", timeZone: "UTC" });
  const calendar = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short", timeZone: "UTC" });

  // Links to a section of the document were made before it had an address of its own.
  const documentUrl = document.querySelector("[data-document]")?.dataset.document;
  if (documentUrl && location.hash && !location.search && !document.getElementById(location.hash.slice(1))) {
    location.replace(documentUrl + location.hash);
  }

  const section = document.querySelector("[data-charts]");
  if (!section) return;
  const status = section.querySelector("[data-status]");
  const plots = new Map();
  let health = null;

  // A canvas can't use CSS variables, so an element resolves them.
  function resolveColor(variable) {
    status.style.color = `var(${variable})`;
    const color = getComputedStyle(status).color;
    status.style.color = "";
    return color;
  }

  const getMeasures = (figure) => figure.dataset.measures.split(" ");

  function showValue(figure, pointedIndex) {
    const { current, currentDetail } = figure.querySelector("figcaption").dataset;
    if (current && pointedIndex == null) {
      figure.querySelector("[data-value]").textContent = current;
      figure.querySelector("[data-detail]").textContent = currentDetail;
      return;
    }
    const measures = getMeasures(figure);
    const index = pointedIndex ?? health.series[measures[0]].findLastIndex((value) => value !== null);
    const values = measures.map((measure) => {
      const value = health.series[measure][index];
      const prefix = measures.length > 1 ? `${health.labels[measure]} ` : "";
      const range = health.ranges[index]?.[measure];
      if (range) return prefix + range;
      const unit = value === 1 ? figure.dataset.unit.replace(/^(\w{3,})s\b/, "$1") : figure.dataset.unit;
      return prefix + (value === null || value === undefined ? "–" : `${numbers.format(value)} ${unit}`);
    });
    const start = health.times[index];
    const isCurrent = pointedIndex == null && index >= health.times.length - 2;
    const details = [...values.slice(1), ...(isCurrent || index < 0 ? [] : [`at ${formatTime(start)}`])];
    figure.querySelector("[data-value]").textContent = index < 0 ? "" : values[0];
    figure.querySelector("[data-detail]").textContent = index < 0 ? "" : details.join(" ");
    const marks = health.marks.filter((mark) => mark.time >= start && mark.time < start + health.step);
    figure.querySelector("[data-plot]").title = pointedIndex == null ? "" : marks.map((mark) => mark.label).join("\n");
  }

  const spansDays = () => health.times.at(-1) - health.times[0] > 2 * 86400;
  const formatTime = (seconds) => (spansDays() ? calendar : clock).format(seconds * 1000);

  function drawLine({ ctx }, [variable, dashes], from, to) {
    ctx.save();
    ctx.strokeStyle = resolveColor(variable);
    ctx.lineWidth = devicePixelRatio;
    ctx.setLineDash(dashes.map((length) => length * devicePixelRatio));
    ctx.beginPath();
    ctx.moveTo(...from);
    ctx.lineTo(...to);
    ctx.stroke();
    ctx.restore();
  }

  function drawLevelAndMarks(plot, measure) {
    const { left, top, width, height } = plot.bbox;
    if (measure in health.levels) {
      const y = plot.valToPos(health.levels[measure], "y", true);
      drawLine(plot, ["--ink-faint", [6, 4]], [left, y], [left + width, y]);
    }
    for (const mark of health.marks) {
      const x = Math.min(plot.valToPos(mark.time, "x", true), left + width);
      drawLine(plot, MARK_STYLES[mark.kind], [x, top], [x, top + height]);
    }
  }

  function formatTick(tick, unit) {
    if (unit === "ms") return tick < 1000 ? `${numbers.format(tick)} ms` : `${numbers.format(tick / 1000)} s`;
    return unit === "%" ? `${numbers.format(tick)} %` : shortNumbers.format(tick);
  }

  function createPlot(figure, area, columns) {
    const { unit } = figure.dataset;
    const steps = unit === "%" ? {} : { incrs: WHOLE_STEPS };
    const measures = getMeasures(figure);
    const axis = {
      stroke: () => resolveColor("--ink-faint"),
      font: `11px ${getComputedStyle(area).fontFamily}`,
      ticks: { show: false },
    };
    const findRange = (_, min, max) => [
      Math.min(min ?? 0, 0),
      Math.max(max ?? 0, health.levels[measures[0]] ?? 0) * 1.1 || 1,
    ];
    const options = {
      width: area.clientWidth,
      height: area.clientHeight,
      padding: [6, 14, 0, 0],
      legend: { show: false },
      tzDate: (seconds) => uPlot.tzDate(new Date(seconds * 1000), "Etc/UTC"),
      cursor: { y: false, drag: { x: false }, sync: { key: "health" } },
      scales: { y: { range: findRange } },
      axes: [
        { ...axis, size: 20, gap: 4, space: 60, grid: { show: false }, values: (_, times) => times.map(formatTime) },
        {
          ...axis,
          size: 48,
          gap: 4,
          space: 24,
          ...steps,
          grid: { stroke: () => resolveColor("--line"), width: 1 },
          values: (_, ticks) => ticks.map((tick) => formatTick(tick, unit)),
        },
      ],
      series: [
        {},
        ...measures.map((_, index) => ({
          stroke: () => resolveColor(index ? "--ink-faint" : "--accent"),
          fill: index ? undefined : () => resolveColor("--accent-wash"),
          width: 1.5,
          points: { show: true, size: 4, filter: listLonePoints },
        })),
      ],
      hooks: {
        draw: [(plot) => drawLevelAndMarks(plot, measures[0])],
        setCursor: [(plot) => showValue(figure, plot.cursor.idx)],
      },
    };
    const plot = new uPlot(options, columns, area);
    new ResizeObserver(() => plot.setSize({ width: area.clientWidth, height: area.clientHeight })).observe(area);
    return plot;
  }

  // A value without neighbors has no line.
  function listLonePoints(plot, seriesIndex) {
    const values = plot.data[seriesIndex];
    const isMissing = (index) => (values[index] ?? null) === null;
    return [...values.keys()].filter((index) => !isMissing(index) && isMissing(index - 1) && isMissing(index + 1));
  }

  function drawFigure(figure) {
    const series = getMeasures(figure).map((measure) => health.series[measure]);
    const area = figure.querySelector("[data-plot]");
    area.hidden = series.flat().every((value) => value === null);
    figure.querySelector("[data-hint]").hidden = !area.hidden;
    const columns = [health.times, ...series];
    if (plots.has(figure)) plots.get(figure).setData(columns);
    else if (!area.hidden) plots.set(figure, createPlot(figure, area, columns));
    showValue(figure, plots.get(figure)?.cursor.idx);
  }

  async function refresh() {
    let response;
    try {
      response = await fetch(section.dataset.charts);
      health = await response.json();
    } catch {
      status.textContent = "The charts can't be loaded, and may be out of date.";
      return;
    }
    status.textContent = response.headers.has("Registry-Incomplete")
      ? "Only the newest marks are drawn. The table leads to the others."
      : "";
    section.querySelector("[data-sources]").textContent = health.sources.length
      ? `Calls from: ${health.sources.join(", ")}`
      : "";
    section.querySelectorAll("figure").forEach(drawFigure);
  }

  document.addEventListener("htmx:oobAfterSwap", () => {
    if (health) {
      for (const figure of section.querySelectorAll("figure")) {
        showValue(figure, plots.get(figure)?.cursor.idx);
      }
    }
  });

  refresh();
  setInterval(() => document.hidden || refresh(), REFRESH_MS);
})();
