// Shows the value of a chart's bar under the pointer, or of the one chosen with the arrow keys.
"use strict";

(() => {
  function showValue(bar) {
    const chart = bar.closest(".chart");
    chart.querySelector(".is-at")?.classList.remove("is-at");
    bar.classList.add("is-at");
    chart.querySelector(".chart-value").textContent = bar.textContent;
  }

  document.addEventListener("pointerover", ({ target }) => {
    if (target.matches?.(".chart rect")) showValue(target);
  });

  document.addEventListener("keydown", (event) => {
    if (event.altKey || event.metaKey || !event.target.matches?.(".chart")) return;
    const bars = [...event.target.querySelectorAll("rect")];
    const index = bars.findIndex((bar) => bar.matches(".is-at"));
    const next = {
      ArrowLeft: (index < 0 ? bars.length : index) - 1,
      ArrowRight: index + 1,
      Home: 0,
      End: bars.length - 1,
    }[event.key];
    if (!bars[next]) return;
    event.preventDefault();
    showValue(bars[next]);
  });
})();
