"use strict";

/** A process can save up the calls of this time. */
const SAVED_S = 6;
const MIN_CREDIT = 2;
/** A burst may be ahead of the pace by the calls of this time. */
const ADVANCE_S = 5;
/** Up to this many calls, the advance follows the whole limit instead of the process's part. */
const SMALL_BURST = 15;
const REPAID_PART = 0.4;
const SETTLING_MS = 5_000;

/** Spreads calls evenly over time. A call without credit is a debt, which a part of the new credit repays. */
class Pace {
  #callsPerSecond = 0;
  #credit = MIN_CREDIT;
  #debt = 0;
  #maxDebt = 0;
  #startedAt = Infinity;
  #refilledAt = Infinity;
  /** False from the end of a large burst until the process calls more slowly than its pace. */
  allowsAdvance = true;

  /** @param {number} limitPerSecond @param {number} part @param {number} minCapacity @param {number} now */
  refill(limitPerSecond, part, minCapacity, now) {
    this.#callsPerSecond = limitPerSecond * part;
    this.#maxDebt = Math.max(this.#callsPerSecond * ADVANCE_S, Math.min(SMALL_BURST, limitPerSecond * ADVANCE_S));
    const newCredit = (Math.max(0, now - this.#refilledAt) / 1_000) * this.#callsPerSecond;
    this.#refilledAt = now;
    this.#startedAt = Math.min(this.#startedAt, now);
    const repayment = Math.min(this.#debt, newCredit * REPAID_PART);
    this.#debt -= repayment;
    const capacity = Math.max(MIN_CREDIT, minCapacity, this.#callsPerSecond * SAVED_S);
    this.#credit = Math.min(capacity, this.#credit + newCredit - repayment);
    if (this.#debt === 0 && this.#credit >= Math.max(MIN_CREDIT, this.#callsPerSecond)) this.allowsAdvance = true;
  }

  /**
   * Whether it allows less than one call in this time. The share of a new process is still growing.
   * @param {number} totalMs
   */
  isTooSlow(totalMs) {
    return this.#callsPerSecond * totalMs < 1_000 && this.#refilledAt - this.#startedAt >= SETTLING_MS;
  }

  computeWaitMs() {
    if (this.#credit >= 1) return 0;
    return Math.max(1, ((1 - this.#credit) / this.#callsPerSecond) * 1_000);
  }

  take() {
    this.#credit = Math.max(0, this.#credit - 1);
  }

  /** Gets the credit for one call in advance. */
  borrow() {
    if (this.#debt === 0) this.#debt = MIN_CREDIT; // a burst also repays the credit that it began with
    this.#debt = Math.min(this.#maxDebt, this.#debt + 1 - this.#credit);
    this.#credit = 1;
    if (this.#debt === this.#maxDebt) this.allowsAdvance = false;
  }
}

exports.MIN_CREDIT = MIN_CREDIT;
exports.Pace = Pace;
