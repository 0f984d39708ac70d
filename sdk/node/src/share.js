"use strict";

/** @import { Limit } from "./api.js" */
const { MIN_CREDIT, Pace } = require("./pace.js");

const MILLION = 1_000_000;
/** Applies if the registry doesn't answer the first report. */
const STARTING_SHARE = 0.05;
/** The part of a limit that a new process may send without a grant or a share. */
const STARTING_PART = 0.0025;
/** A call that has a grant waits for the pace for at most this part of its total time. */
const PACED_PART = 0.75;
/** How long calls wait for the registry to grant more. */
const PATIENCE_MS = 1_000;
const POLL_MS = 10;
/** A waiting call asks again after this time, because the share may have grown. */
const RECHECK_MS = 1_000;

/**
 * With `isShare`, only the share of this process is known to be used up.
 * @typedef {{ limit: Limit, waitMs: number, isAsking?: boolean, isShare?: boolean }} Shortage
 */

/**
 * - asking: there is no grant, but one is expected. Calls wait for it.
 * - granted: calls of the grant are left.
 * - refused: the grant is used up, and the registry has no more.
 * - starting: no grants are to be had, and the process is new. It sends a few calls before others have made room.
 * - paced: no grants are to be had. Calls keep the pace of the last share.
 * @typedef {"asking" | "granted" | "refused" | "starting" | "paced"} State
 */

/** What applies before the registry's first answer. */
const FIRST_ALLOWANCE = {
  /** @type {number | undefined} */
  sharePpm: undefined,
  callsPerSecond: 0,
  hasMore: true,
  // The numbers of sent calls at which the grant ends, more is asked for, and the part of the quota ends.
  grantEnd: 0,
  askFrom: 0,
  quotaEnd: Infinity,
  refusesUntil: -Infinity,
  quotaReturnsAt: -Infinity,
};

/** This process's part of the limits that all instances of a system have together. ADR 34 draws the states. */
class Share {
  #allowance = FIRST_ALLOWANCE;
  #pace = new Pace();
  #demand = 0;
  #sent = 0;
  #reportedSent = 0;
  #askedAt = Infinity;
  /** Whether the next check is for a call that already counts as demand. */
  #isCallWaiting = false;

  /** Whether to send a report now, to get another grant. True once for each answer. @param {number} now */
  shouldAsk(now) {
    const isRunningLow = this.#allowance.hasMore && this.#sent >= this.#allowance.askFrom;
    if (!isRunningLow || this.#askedAt !== Infinity) return false;
    this.#askedAt = now;
    return true;
  }

  /**
   * Returns what prevents a call now, if anything. While `isAsking`, the call waits whatever the limit's action is.
   * @param {readonly Limit[]} limits @param {number} callsInSecond @param {number} now @param {number} totalMs
   * @param {number} waitedMs how much of `totalMs` the call has used
   */
  check(limits, callsInSecond, now, totalMs, waitedMs) {
    if (!this.#isCallWaiting) this.#demand++;
    const limit = this.#findTightest(limits);
    let part = this.#getPart();
    this.#pace.refill(limit.calls / limit.seconds, part, this.#allowance.callsPerSecond, now);
    const state = this.#findState(limits, now, totalMs);
    /** @type {Shortage | undefined} */
    let shortage;
    switch (state) {
      case "asking":
        shortage = { limit, waitMs: POLL_MS, isAsking: true };
        break;
      case "granted":
        shortage = this.#checkGranted(limit, totalMs, waitedMs);
        break;
      case "refused":
        shortage = this.#refuse(limits, limit, now);
        break;
      case "starting":
        part = Math.max(part, STARTING_SHARE);
        break;
      case "paced":
        shortage = this.#checkPaced(limits, limit, now);
    }
    shortage ??= this.#checkSecond(limits, part, callsInSecond);
    if (shortage) shortage.isShare = state !== "refused" && now >= this.#allowance.quotaReturnsAt;
    // A paced call counts each time that it asks, so that its share grows.
    this.#isCallWaiting = state !== "paced" && (shortage?.isAsking || shortage?.limit.action === "wait");
    return shortage;
  }

  /** @param {readonly Limit[]} limits @param {number} now @param {number} totalMs @returns {State} */
  #findState(limits, now, totalMs) {
    const { grantEnd, hasMore, refusesUntil, quotaReturnsAt } = this.#allowance;
    if (this.#sent < grantEnd) return "granted";
    const isAnswerLate = now >= this.#askedAt + Math.min(PATIENCE_MS, totalMs / 2);
    if (hasMore && !isAnswerLate) return "asking";
    if (now < refusesUntil && !isAnswerLate) return "refused";
    const fewestCalls = Math.min(...limits.map(({ calls }) => calls));
    const startingCalls = Math.max(MIN_CREDIT, Math.floor(STARTING_PART * fewestCalls));
    if (this.#sent < startingCalls && now >= quotaReturnsAt) return "starting";
    return "paced";
  }

  /**
   * Slows down a long run of calls that can wait, or it would use up the minute and then wait too long.
   * @param {Limit} limit @param {number} totalMs @param {number} waitedMs
   */
  #checkGranted(limit, totalMs, waitedMs) {
    const waitMs = this.#pace.computeWaitMs();
    if (limit.action !== "wait" || !this.#hasPace(limit) || !waitMs) return undefined;
    const mayAdvance = this.#allowance.hasMore && this.#pace.allowsAdvance;
    const spareMs = PACED_PART * totalMs - waitedMs;
    if (mayAdvance || this.#pace.isTooSlow(totalMs) || spareMs <= POLL_MS) {
      this.#pace.borrow();
      return undefined;
    }
    return { limit, waitMs: Math.min(waitMs, spareMs, RECHECK_MS) };
  }

  /** @param {readonly Limit[]} limits @param {Limit} limit @param {number} now */
  #refuse(limits, limit, now) {
    const quota = findQuota(limits);
    if (quota && now < this.#allowance.quotaReturnsAt) return this.#refuseByQuota(quota, now);
    return { limit, waitMs: RECHECK_MS };
  }

  /** @param {readonly Limit[]} limits @param {Limit} limit @param {number} now */
  #checkPaced(limits, limit, now) {
    const quota = findQuota(limits);
    if (quota && this.#sent >= this.#allowance.quotaEnd) return this.#refuseByQuota(quota, now);
    const waitMs = this.#pace.computeWaitMs();
    if (this.#hasPace(limit) && waitMs) return { limit, waitMs: Math.min(waitMs, RECHECK_MS) };
    return undefined;
  }

  /** @param {Limit} quota @param {number} now */
  #refuseByQuota(quota, now) {
    return { limit: quota, waitMs: Math.max(RECHECK_MS, this.#allowance.quotaReturnsAt - now) };
  }

  /** @param {readonly Limit[]} limits @param {number} part @param {number} callsInSecond */
  #checkSecond(limits, part, callsInSecond) {
    const burst = limits.find(({ name }) => name === "burst_per_second");
    if (!burst) return undefined;
    const allowedCalls = Math.max(1, this.#allowance.callsPerSecond, burst.calls * part);
    if (callsInSecond < allowedCalls) return undefined;
    // While the fleet has room, a small share is about to grow.
    const isAsking = this.#allowance.callsPerSecond > 0 && allowedCalls < burst.calls / 2;
    return { limit: burst, waitMs: 1_000 / allowedCalls, isAsking };
  }

  take() {
    this.#sent++;
    this.#pace.take();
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
      share_ppm: this.#allowance.sharePpm ?? null,
    };
  }

  /** Uses the answer to the last report. An invalid one is ignored. @param {any} answer @param {number} now */
  accept(answer, now) {
    /** @param {string} name @returns {number | undefined} */
    const read = (name) => (Number.isInteger(answer?.[name]) && answer[name] >= 0 ? answer[name] : undefined);
    const sharePpm = read("share_ppm");
    if (sharePpm === undefined || sharePpm > MILLION) return;
    const calls = read("calls");
    let refusesUntil = now;
    if (calls !== undefined) refusesUntil += 3_000 * (read("report_within_s") ?? 0);
    this.#allowance = {
      sharePpm,
      callsPerSecond: read("calls_per_second") ?? 0,
      hasMore: answer.has_more === true,
      grantEnd: this.#reportedSent + (calls ?? 0),
      askFrom: this.#reportedSent + (calls ?? 0) / 2,
      quotaEnd: this.#reportedSent + (read("daily_calls") ?? Infinity),
      refusesUntil,
      quotaReturnsAt: now + 1_000 * (read("quota_returns_in_s") ?? 0),
    };
    this.#askedAt = Infinity;
    if (!calls) this.#isCallWaiting = false; // it must count again, or it would never get a grant
  }

  #getPart() {
    if (this.#allowance.sharePpm === undefined) return STARTING_SHARE;
    return this.#allowance.sharePpm / MILLION;
  }

  /** A quota is only spread over the day until the registry has divided it. @param {Limit} limit */
  #hasPace(limit) {
    return limit.name !== "daily_quota" || this.#allowance.sharePpm === undefined;
  }

  /** @param {readonly Limit[]} limits */
  #findTightest(limits) {
    const pacedLimits = limits.filter((limit) => this.#hasPace(limit));
    pacedLimits.sort((first, second) => first.calls / first.seconds - second.calls / second.seconds);
    return pacedLimits[0] ?? limits[0];
  }
}

/** @param {readonly Limit[]} limits */
function findQuota(limits) {
  return limits.find(({ name }) => name === "daily_quota");
}

exports.Share = Share;
