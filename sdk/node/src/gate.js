"use strict";

/** @import { Contract, Limit } from "./api.js" */
/** @import { Period } from "./breaker.js" */
/** @import { Shortage } from "./share.js" */
const { CircuitBreaker } = require("./breaker.js");
const { CircuitOpenError, LimitReachedError } = require("./errors.js");
const { OwnUrl } = require("./own-url.js");
const { Share } = require("./share.js");
const { ShortAttempts } = require("./short-attempts.js");
const { Tally } = require("./tally.js");
const { Trials } = require("./trials.js");
const { WaitQueue } = require("./wait-queue.js");
const { SlidingWindow } = require("./window.js");

const BUDGET_WINDOW_SECONDS = 10;

/** The state of one contract between calls: its circuit breaker, rate limits and counters. */
class Gate {
  /** @type {(Limit & { window: SlidingWindow })[]} */
  #limits = [];
  /** @type {Contract | undefined} */
  #contract;
  #openAttempts = 0;
  #budgetCalls = new SlidingWindow();
  #budgetRetries = new SlidingWindow();
  #onChange;
  #shortAttempts;
  trials = new Trials();
  share = new Share();
  ownUrl = new OwnUrl();
  queue = new WaitQueue(this);
  /** The limit that last made a call wait. */
  awaitedLimit = "";
  awaitsShare = false;
  hasWarnedOfRetries = false;
  hasHadSettings = false;
  served = new Tally();
  /** The calls that passed unchanged, before the contract had any settings. */
  unserved = new Tally();

  /** @param {string} name @param {() => void} onChange @param {(message: string) => void} warn */
  constructor(name, onChange, warn) {
    this.#shortAttempts = new ShortAttempts((message) => warn(`${name}: ${message}`));
    this.name = name;
    this.#onChange = onChange;
    this.breaker = new CircuitBreaker(onChange);
  }

  get currentTally() {
    return this.hasHadSettings ? this.served : this.unserved;
  }

  /** The totals of all calls, with or without settings. */
  get counters() {
    const totals = { ...this.served.counters };
    for (const name of /** @type {(keyof typeof totals)[]} */ (Object.keys(totals))) {
      totals[name] += this.unserved.counters[name];
    }
    return totals;
  }

  get hasSharedLimits() {
    return this.#limits[0]?.isShared === true;
  }

  /** Whether a new call belongs behind those that wait. @param {number} now */
  letsCallsWait(now) {
    const isOpen = ["open", "forced_open"].includes(this.breaker.state(now));
    return !isOpen && this.#limits.some(({ action }) => action === "wait");
  }

  /** @param {Contract | undefined} contract */
  configure(contract) {
    this.#contract = contract;
    this.breaker.configure(contract?.breaker, performance.now());
    this.#limits = (contract?.limits ?? []).map((limit) => {
      const window = this.#limits.find((oldLimit) => oldLimit.name === limit.name)?.window ?? new SlidingWindow();
      return { ...limit, window };
    });
  }

  /**
   * Returns a permit for one attempt, the milliseconds to wait before asking again, or the reason for a rejection.
   * Each permit must be passed to `leave` or `excuse`.
   * @param {number} now @param {number} deadline @param {boolean} isRetry
   */
  enter(now, deadline, isRetry = false) {
    const permit = this.breaker.admit(now);
    if (!permit) return new CircuitOpenError(this.name, this.breaker.retryInMs(now));
    const obstacle = this.#checkLimits(now, deadline);
    if (obstacle) {
      this.breaker.record(permit, undefined, now);
      return obstacle;
    }
    for (const { window, seconds } of this.#limits) window.add(now, seconds);
    if (this.hasSharedLimits) {
      this.share.take();
      if (this.share.shouldAsk(now)) this.#onChange();
    }
    if (!isRetry && this.#contract?.retryBudget) {
      this.#budgetCalls.total(now, BUDGET_WINDOW_SECONDS); // drops expired steps, even if nothing is ever retried
      this.#budgetCalls.add(now, BUDGET_WINDOW_SECONDS);
    }
    this.#openAttempts++;
    if (permit.phase === "half_open") this.trials.start(now);
    return permit;
  }

  /** @param {number} now @param {number} deadline */
  #checkLimits(now, deadline) {
    if (this.#openAttempts >= (this.#contract?.maxConcurrentCalls ?? Infinity)) {
      return new LimitReachedError(this.name, "max_concurrent_calls", 0);
    }
    const shortage = this.#checkShare(now, deadline) ?? this.#checkWindows(now);
    if (!shortage) return undefined;
    const { limit, waitMs, isAsking, isShare = false } = shortage;
    this.awaitedLimit = limit.name;
    this.awaitsShare = isShare;
    const canWait = (isAsking || limit.action === "wait") && now + waitMs < deadline;
    return canWait ? waitMs : new LimitReachedError(this.name, limit.name, waitMs, isShare);
  }

  /** @param {number} now @param {number} deadline */
  #checkShare(now, deadline) {
    if (!this.#contract || !this.hasSharedLimits) return undefined;
    const callsInSecond = this.#limits.find(({ seconds }) => seconds === 1)?.window.total(now, 1) ?? 0;
    const { totalMs } = this.#contract.timeouts;
    const shortage = this.share.check(this.#limits, callsInSecond, now, totalMs, totalMs - (deadline - now));
    if (this.share.shouldAsk(now)) this.#onChange();
    return shortage;
  }

  /** @param {number} now @returns {Shortage | undefined} */
  #checkWindows(now) {
    for (const limit of this.#limits) {
      const waitMs = limit.window.msUntilBelow(limit.calls, now, limit.seconds);
      // Only the registry knows when a calendar day ends.
      if (waitMs && !limit.timeZone) return { limit, waitMs };
    }
    return undefined;
  }

  /** @param {Period} permit @param {boolean} failed @param {number} startedAt */
  leave(permit, failed, startedAt) {
    const now = performance.now();
    this.#openAttempts--;
    this.breaker.record(permit, failed, now, now - startedAt);
    this.#shortAttempts.reset();
    if (permit.phase === "half_open" && this.breaker.state(now) !== "half_open") this.trials.finish();
  }

  /**
   * Gives back the permit of an attempt that says nothing about the provider.
   * @param {Period} permit @param {"cancelled" | "caller_timeout" | "queued" | "invalid"} reason
   * @param {number} startedAt
   */
  excuse(permit, reason, startedAt) {
    const now = performance.now();
    const isCancelled = reason === "cancelled";
    const rules = this.#contract?.breaker;
    this.#openAttempts--;
    this.breaker.record(permit, undefined, now);
    if (rules && permit.phase === "half_open" && this.breaker.state(now) === "half_open") {
      this.trials.abandon(startedAt, isCancelled, rules.openSeconds, now);
    }
    const isShort = isCancelled || reason === "caller_timeout";
    if (isShort && this.#shortAttempts.count(now - startedAt, isCancelled, now)) this.#onChange();
  }

  reportBreaker() {
    const now = performance.now();
    const state = this.breaker.state(now);
    return { state, since: this.breaker.since, caller_timeout_ms: this.#shortAttempts.report(now) };
  }

  /** Returns whether the retry budget allows another retry, and counts it if so. */
  takeRetry() {
    const budget = this.#contract?.retryBudget;
    if (!budget) return true;
    const now = performance.now();
    const calls = this.#budgetCalls.total(now, BUDGET_WINDOW_SECONDS);
    const allowed = Math.max(budget.minimumRetries, Math.floor((calls * budget.sharePercent) / 100));
    if (this.#budgetRetries.total(now, BUDGET_WINDOW_SECONDS) >= allowed) return false;
    this.#budgetRetries.add(now, BUDGET_WINDOW_SECONDS);
    return true;
  }

  reportShare() {
    return this.share.report(this.#limits);
  }
}

exports.Gate = Gate;
