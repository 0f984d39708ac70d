// Moves each remark and comment level with its value, or below the one above it, and marks that value.

import { documentPage } from "./reading.js";

export const margin = {
  GAP: 8,
  ITEMS: ":is(.block-remarks, .block-threads, .comment-forms) > :not(.is-count)",
  watcher: new ResizeObserver(() => requestAnimationFrame(() => margin.align())),
  watched: new WeakSet(),

  findValue(item, body) {
    const about = CSS.escape(item.dataset.about ?? "");
    return about ? body.querySelector(`[data-address="${about}"], [data-place="${about}"]`) : null;
  },

  // Reads all positions before it writes any, so that the page is laid out once.
  align() {
    const plans = [...documentPage.root.querySelectorAll("section[data-chapter]")].map((chapter) => this.plan(chapter));
    for (const value of documentPage.root.querySelectorAll(".has-remark")) value.classList.remove("has-remark");
    for (const { chapter, height, moves } of plans) {
      chapter.style.minHeight = `${height}px`;
      for (const { item, value, shift } of moves) {
        item.style.translate = `0 ${shift}px`;
        if (!item.matches(".is-settled")) value?.classList.add("has-remark");
        this.watch(item);
      }
    }
  },

  plan(chapter) {
    const { top } = chapter.getBoundingClientRect();
    const moves = [...chapter.querySelectorAll(this.ITEMS)].map((item) => this.measure(item));
    let free = top;
    for (const move of moves.filter(({ isBeside }) => isBeside).sort((one, other) => one.goal - other.goal)) {
      const start = Math.max(move.goal, free);
      move.shift = Math.round(start - move.restingTop);
      free = start + move.item.offsetHeight + this.GAP;
    }
    return { chapter, moves, height: Math.round(free - top) };
  },

  measure(item) {
    const body = item.closest(".doc-block").firstElementChild;
    const value = this.findValue(item, body);
    const box = item.getBoundingClientRect();
    const bodyBox = body.getBoundingClientRect();
    const restingTop = box.top - Number.parseFloat(item.style.translate.split(" ")[1] ?? 0);
    const goal = value?.checkVisibility() ? value.getBoundingClientRect().top : bodyBox.top + this.GAP / 2;
    return { item, value, restingTop, goal, shift: 0, isBeside: box.left >= bodyBox.right };
  },

  watch(element) {
    if (!this.watched.has(element)) this.watcher.observe(element);
    this.watched.add(element);
  },
};

margin.watch(documentPage.root);
document.addEventListener("document:drawn", () => queueMicrotask(() => margin.align()));
document.addEventListener("toggle", () => margin.align(), true);
