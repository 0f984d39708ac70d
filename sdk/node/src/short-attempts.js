"use strict";

const WARNING_COUNT = 5;
const SHORTEST_TIMEOUT_MS = 20;
const REPORTED_MS = 3_600_000;

/** Notices a caller whose own timeout hides a hanging provider from the breaker. */
class ShortAttempts {
  #warn;
  #countInRow = 0;
  #countedAt = -Infinity;
  #noticedAt = -Infinity;
  /** @type {number | undefined} */
  #timeoutMs;

  /** @param {(message: string) => void} warn */
  constructor(warn) {
    this.#warn = warn;
  }

  /**
   * Returns whether there is something new to report. Attempts that are cancelled together count once.
   * @param {number} ms @param {boolean} isCancelled @param {number} now
   */
  count(ms, isCancelled, now) {
    const isTogether = now - this.#countedAt < ms / 2;
    if (isCancelled && (isTogether || ms < SHORTEST_TIMEOUT_MS)) return false;
    this.#countedAt = now;
    this.#countInRow++;
    if (this.#countInRow < WARNING_COUNT) return false;
    if (this.#timeoutMs === undefined) {
      this.#warn(
        `the caller ended ${WARNING_COUNT} attempts in a row early, the last after ${Math.round(ms)} ms. ` +
          "They don't count as failures, so a hanging provider opens no breaker: " +
          "remove the caller's timeout, or sign a shorter one",
      );
    }
    const isNew = this.report(now) === undefined;
    this.#noticedAt = now;
    this.#timeoutMs = Math.round(ms);
    return isNew;
  }

  reset() {
    this.#countInRow = 0;
  }

  /** Returns the caller's timeout in milliseconds, if it was noticed in the last hour. @param {number} now */
  report(now) {
    if (now - this.#noticedAt >= REPORTED_MS) return undefined;
    return this.#timeoutMs;
  }
}

exports.ShortAttempts = ShortAttempts;
