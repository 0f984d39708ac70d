"use strict";

const { isCancellation } = require("./errors.js");

const FAILURES_BEFORE_PAUSE = 3;
const PAUSE_MS = 1_000;

/** Keeps a failing token endpoint from being asked at the full rate of calls. */
class TokenPause {
  #failures = 0;
  #endsAt = 0;
  /** @type {unknown} */
  #error;

  /** After three failures in a row, allows one request a second. Throws the last error for the others. */
  admit() {
    if (this.#failures < FAILURES_BEFORE_PAUSE) return;
    if (performance.now() < this.#endsAt) throw this.#error;
    this.#endsAt = performance.now() + PAUSE_MS;
  }

  recordSuccess() {
    this.#failures = 0;
    this.#error = undefined;
  }

  /** @param {unknown} error */
  recordFailure(error) {
    if (isCancellation(error)) return;
    this.#failures++;
    this.#endsAt = performance.now() + PAUSE_MS;
    this.#error = error;
  }
}

exports.TokenPause = TokenPause;
