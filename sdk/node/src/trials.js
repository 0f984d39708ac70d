"use strict";

/** Calls that come this soon after a trial may belong to the same request. */
const TOGETHER_MS = 100;
const POLL_MS = 10;

/**
 * Decides which calls wait for the trials of a half-open breaker. Rejecting a call may cancel the calls that run beside
 * it, and with them the trial. If all calls waited, a hanging provider would hold them all.
 */
class Trials {
  /** A round ends when a trial has no result. */
  round = 0;
  #startedAt = -Infinity;
  #allCallsWait = false;
  #allCallsWaitSince = -Infinity;

  /** @param {number} now */
  start(now) {
    this.#startedAt = now;
  }

  /**
   * After a cancelled trial, all calls wait for the next one. That happens at most once in an open period.
   * @param {number} startedAt @param {boolean} isCancelled @param {number} openSeconds @param {number} now
   */
  abandon(startedAt, isCancelled, openSeconds, now) {
    this.round++;
    if (this.#allCallsWait) {
      this.#allCallsWait = startedAt < this.#allCallsWaitSince;
    } else if (isCancelled && now - this.#allCallsWaitSince >= openSeconds * 1_000) {
      this.#allCallsWait = true;
      this.#allCallsWaitSince = now;
    }
  }

  finish() {
    this.#allCallsWait = false;
  }

  /** @param {number} now */
  letsNewCallWait(now) {
    return this.#allCallsWait || now - this.#startedAt <= TOGETHER_MS;
  }

  /** Returns when to ask the breaker again. @param {number} now */
  computeWaitMs(now) {
    return Math.min(TOGETHER_MS, Math.max(POLL_MS, (now - this.#startedAt) / 10));
  }
}

exports.Trials = Trials;
