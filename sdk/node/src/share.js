"use strict";

/** @import { Limit } from "./api.js" */

const MILLION = 1_000_000;
/** Applies if the registry doesn't answer the first report. */
const STARTING_SHARE = 0.05;
/** A paced process can save up the calls of this time. */
const SAVED_MS = 6_000;
const MIN_CREDIT = 2;
/** How long calls wait for the registry to grant more. */
const PATIENCE_MS = 1_000;
const POLL_MS = 10;
/** A waiting call asks again after this time, because the share may have grown. */
const RECHECK_MS = 1_000;

/** @typedef {{ limit: Limit, waitMs: number, isAsking?: boolean }} Shortage */

/**
 * This process's part of the limits that all instances of a system have together. The registry grants calls that may
 * be sent at once. Without a grant, calls are paced by the last share.
 */
class Share {
  /** @type {number | undefined} */
  #sharePpm;
  #callsPerSecond = 0;
  #demand = 0;
  #sent = 0;
  #reportedSent = 0;
  /** The values of `#sent` at which the grant ends, more is asked for, and the part of the quota ends. */
  #grantEnd = 0;
  #askFrom = 0;
  #quotaEnd = Infinity;
  #validUntil = -Infinity;
  #quotaReturnsAt = -Infinity;
  #askedAt = Infinity;
  #isAsking = false;
  #credit = MIN_CREDIT;
  #creditAt = Infinity;

  /** Whether to send a report now, to get another grant. True once for each answer. @param {number} now */
  shouldAsk(now) {
    if (this.#sent < this.#askFrom || this.#askedAt !== Infinity) return false;
    this.#askedAt = now;
    return true;
  }

  /**
   * Returns what prevents a call now, if anything. While `isAsking`, the call waits whatever the limit's action is.
   * @param {readonly Limit[]} limits @param {number} callsInSecond @param {number} now @param {number} totalMs
   * @returns {Shortage | undefined}
   */
  check(limits, callsInSecond, now, totalMs) {
    if (!this.#isAsking) this.#demand++;
    const quota = findQuota(limits);
    const rates = limits.filter((limit) => limit !== quota);
    const limit = findTightest(rates.length && this.#sharePpm !== undefined ? rates : limits);
    const isGranted = this.#sent < this.#grantEnd;
    const isUnanswered = now >= this.#askedAt + Math.min(PATIENCE_MS, totalMs / 2);
    this.#isAsking = !isGranted && this.#askFrom !== Infinity && !isUnanswered;
    if (this.#isAsking) return { limit, waitMs: POLL_MS, isAsking: true };
    const isRefused = !isGranted && now < this.#validUntil && !isUnanswered;
    const isSpent = isRefused ? now < this.#quotaReturnsAt : !isGranted && this.#sent >= this.#quotaEnd;
    if (quota && isSpent) return { limit: quota, waitMs: Math.max(RECHECK_MS, this.#quotaReturnsAt - now) };
    if (isRefused) return { limit, waitMs: RECHECK_MS };
    if (limit === quota && this.#sharePpm !== undefined) return undefined;
    // Calls that can wait keep the pace, or they would use up the minute at once and then wait too long.
    const waitMs = this.#computePaceMs(limit, now);
    if (waitMs && (!isGranted || limit.action === "wait")) return { limit, waitMs };
    const burst = limits.find(({ name }) => name === "burst_per_second");
    const allowedCalls = Math.max(1, this.#callsPerSecond, (burst?.calls ?? 0) * this.#getPart());
    if (!burst || callsInSecond < allowedCalls) return undefined;
    // While the fleet has room, a small share is about to grow.
    this.#isAsking = this.#callsPerSecond > 0 && allowedCalls < burst.calls / 2;
    return { limit: burst, waitMs: 1_000 / allowedCalls, isAsking: this.#isAsking };
  }

  take() {
    this.#sent++;
    this.#credit = Math.max(0, this.#credit - 1);
  }

  /** @param {readonly Limit[]} limits */
  report(limits) {
    this.#reportedSent = this.#sent;
    const quota = findQuota(limits);
    const rates = limits.filter((limit) => limit !== quota).map(({ calls, seconds }) => (calls * 60) / seconds);
    return {
      calls_per_minute: rates.length ? Math.min(...rates) : null,
      daily_quota: quota?.calls ?? null,
      ...(quota?.timeZone && { quota_time_zone: quota.timeZone }),
      demand: this.#demand,
      sent: this.#sent,
      share_ppm: this.#sharePpm ?? null,
    };
  }

  /** Uses the answer to the last report. An invalid one is ignored. @param {any} answer @param {number} now */
  accept(answer, now) {
    /** @param {string} name @returns {number | undefined} */
    const read = (name) => (Number.isInteger(answer?.[name]) && answer[name] >= 0 ? answer[name] : undefined);
    const sharePpm = read("share_ppm");
    if (sharePpm === undefined || sharePpm > MILLION) return;
    const calls = read("calls");
    this.#sharePpm = sharePpm;
    this.#callsPerSecond = read("calls_per_second") ?? 0;
    this.#grantEnd = this.#reportedSent + (calls ?? 0);
    this.#askFrom = answer.has_more === true ? this.#reportedSent + (calls ?? 0) / 2 : Infinity;
    this.#quotaEnd = this.#reportedSent + (read("daily_calls") ?? Infinity);
    this.#validUntil = calls === undefined ? now : now + 3_000 * (read("report_within_s") ?? 0);
    this.#quotaReturnsAt = now + 1_000 * (read("quota_returns_in_s") ?? 0);
    this.#askedAt = Infinity;
  }

  #getPart() {
    return this.#sharePpm === undefined ? STARTING_SHARE : this.#sharePpm / MILLION;
  }

  /** Returns 0 if the pace allows a call now, or else when to ask again. @param {Limit} limit @param {number} now */
  #computePaceMs(limit, now) {
    const callsPerMs = (limit.calls * this.#getPart()) / (limit.seconds * 1_000);
    const capacity = Math.max(MIN_CREDIT, this.#callsPerSecond, callsPerMs * SAVED_MS);
    this.#credit = Math.min(capacity, this.#credit + Math.max(0, now - this.#creditAt) * callsPerMs);
    this.#creditAt = now;
    return this.#credit >= 1 ? 0 : Math.min(RECHECK_MS, (1 - this.#credit) / callsPerMs);
  }
}

/** @param {readonly Limit[]} limits */
function findQuota(limits) {
  return limits.find(({ name }) => name === "daily_quota");
}

/** @param {readonly Limit[]} limits */
function findTightest(limits) {
  return limits.reduce((first, other) => (other.calls / other.seconds < first.calls / first.seconds ? other : first));
}

exports.Share = Share;
