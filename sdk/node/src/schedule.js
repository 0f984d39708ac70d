"use strict";

const { AsyncResource } = require("./builtins.js").asyncHooks;

// A timer keeps the AsyncLocalStorage of whoever sets it, which may be one user's call.
const background = new AsyncResource("integration-registry");

/** Runs a task at the earliest time it was requested for, and never twice at once. */
class Schedule {
  #task;
  #clock;
  #dueAt = Infinity;
  #notBefore = -Infinity;
  #isStopped = false;
  #running = Promise.resolve();
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /** @param {() => Promise<void>} task must not reject @param {() => number} clock */
  constructor(task, clock) {
    this.#task = task;
    this.#clock = clock;
  }

  /** @param {number} ms */
  runWithin(ms) {
    this.#dueAt = Math.min(this.#dueAt, this.#clock() + ms);
    this.#setTimer();
  }

  /** Prevents runs for this long, replacing an earlier pause. @param {number} ms */
  pause(ms) {
    this.#notBefore = this.#clock() + ms;
    this.#setTimer();
  }

  runIfDue() {
    this.#running = this.#running.then(async () => {
      if (!this.#isStopped && this.#getRemainingMs() <= 0) {
        this.#dueAt = Infinity;
        await this.#task();
      }
      this.#setTimer();
    });
    return this.#running;
  }

  stop() {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    return this.#running;
  }

  #getRemainingMs() {
    return Math.max(this.#dueAt, this.#notBefore) - this.#clock();
  }

  #setTimer() {
    clearTimeout(this.#timer);
    if (this.#isStopped || this.#dueAt === Infinity) return;
    const delayMs = Math.max(0, this.#getRemainingMs());
    this.#timer = background.runInAsyncScope(() => setTimeout(() => this.runIfDue(), delayMs));
  }
}

exports.Schedule = Schedule;
