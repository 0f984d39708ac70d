"use strict";

/** Random delays, backoff and Retry-After. */
const { clearTimeout: clearRealTimeout, setTimeout: setRealTimeout } = require("./builtins.js").timers;
const { unwatchSignal, watchSignal } = require("./signals.js");

const MAX_RETRY_AFTER_MS = 3_600_000;

/** @param {number} low @param {number} high */
function pickBetween(low, high) {
  return low + Math.random() * (high - low);
}

/**
 * Waits, and rejects with the signal's reason as fetch does.
 * @param {number} ms @param {AbortSignal | null} [signal]
 */
async function sleep(ms, signal) {
  const endsAt = performance.now() + ms;
  const never = new Promise(() => {});
  await waitAtMost(never, ms, signal);
  // Timers can fire up to a millisecond early. A larger gap means that a test has replaced them.
  const earlyMs = endsAt - performance.now();
  if (earlyMs > 0 && earlyMs < 2) await waitAtMost(never, earlyMs + 1, signal);
}

/**
 * Waits for a promise that can't be cancelled, until the time is over or the signal aborts.
 * @template T @param {Promise<T>} promise @param {number} ms @param {AbortSignal | null} [signal]
 * @returns {Promise<T | undefined>} undefined if the time is over
 */
async function waitAtMost(promise, ms, signal) {
  let timer;
  let realTimer;
  let cancel = () => {};
  try {
    return await new Promise((resolve, reject) => {
      promise.then(resolve, reject);
      cancel = () => reject(signal?.reason);
      if (signal?.aborted) cancel();
      watchSignal(signal, cancel);
      const delayMs = Math.ceil(Math.max(0, ms));
      const expire = () => resolve(undefined);
      timer = setTimeout(expire, delayMs);
      // A test that has replaced the global timer may advance it, or leave it frozen.
      if (setTimeout !== setRealTimeout) realTimer = setRealTimeout(expire, delayMs);
    });
  } finally {
    clearTimeout(timer);
    clearRealTimeout(realTimer);
    unwatchSignal(signal, cancel);
  }
}

/** @param {Response} response */
function parseRetryAfterMs(response) {
  const text = response.headers.get("retry-after") ?? "";
  // The standard has no fractions, but providers send them.
  if (/^(\d+(\.\d*)?|\.\d+)$/.test(text)) return Math.ceil(Number(text)) * 1_000;
  if (!/^[A-Z][a-z]{2}/.test(text)) return undefined;
  // The asctime form ends with the year and names no zone, but it is in UTC too.
  const date = Date.parse(/:\d\d \d{4}$/.test(text) ? `${text} GMT` : text);
  return Number.isNaN(date) ? undefined : Math.max(0, date - Date.now());
}

/** Delays after consecutive failures, with full jitter. The maximum grows from 2 to 8, 32 and 60 seconds. */
class Backoff {
  #ceilingMs = 0;

  next(requestedMs = 0) {
    this.#ceilingMs = Math.min(60_000, this.#ceilingMs * 4 || 2_000);
    const backoffMs = pickBetween(0, this.#ceilingMs);
    return Math.max(1_000, backoffMs, Math.min(requestedMs, MAX_RETRY_AFTER_MS) * pickBetween(1, 1.1));
  }

  reset() {
    this.#ceilingMs = 0;
  }
}

exports.MAX_RETRY_AFTER_MS = MAX_RETRY_AFTER_MS;
exports.pickBetween = pickBetween;
exports.sleep = sleep;
exports.waitAtMost = waitAtMost;
exports.parseRetryAfterMs = parseRetryAfterMs;
exports.Backoff = Backoff;
