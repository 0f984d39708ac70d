// Moves each remark and comment level with its value, or below the one above it, and marks that value.
// A block that has the whole page moves down until the remarks above it have ended.

import { documentPage } from "./reading.js";

export const margin = {
  GAP: 8,
  ITEMS: ":is(.block-remarks, .block-threads, .comment-forms) > :not(.is-count)",
  WIDE_BLOCKS: ".doc-block:is(.is-table, :has(.free-text :is(table, .drawing)))",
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
    for (const { chapter, height, moves, wideBlocks } of plans) {
      for (const { block, room } of wideBlocks) block.style.borderTop = room ? `${room}px solid transparent` : "";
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
    const wideBlocks = this.measureWideBlocks(chapter);
    const steps = [...moves.filter(({ isBeside }) => isBeside), ...wideBlocks];
    let free = top;
    // How far everything from here on will move, once the blocks above it have their new room.
    let growth = 0;
    for (const step of steps.sort((one, other) => one.goal - other.goal)) {
      const goal = step.goal + growth;
      const start = Math.max(goal, free);
      if (step.block) {
        step.room = Math.round(start - goal);
        growth += step.room - step.oldRoom;
      } else {
        step.shift = Math.round(start - growth - step.restingTop);
        free = start + step.item.offsetHeight + this.GAP;
      }
    }
    return { chapter, moves, wideBlocks, height: Math.round(free - top) };
  },

  measureWideBlocks(chapter) {
    return [...chapter.querySelectorAll(this.WIDE_BLOCKS)].map((block) => ({
      block,
      goal: block.getBoundingClientRect().top,
      oldRoom: block.clientTop,
    }));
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
