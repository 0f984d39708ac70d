/** @import { Contract, Limit } from "./api.js" */
import { CircuitBreaker } from "./breaker.js";
import { CircuitOpenError, LimitReachedError } from "./errors.js";
import { SlidingWindow } from "./window.js";

export const LATENCY_BUCKETS_MS = [5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000];

/** @typedef {{ latency: boolean, attempts: boolean }} OptionalFields what the registry accepts in reports */

/** The state of one contract between calls: its circuit breaker, rate limits and counters. */
export class Gate {
  /** @type {(Limit & { window: SlidingWindow })[]} */
  #limits = [];
  #buckets = [0, ...LATENCY_BUCKETS_MS.map(() => 0)];
  #sumMs = 0;
  counters = { calls: 0, failures: 0, attempts: 0, failedAttempts: 0, retries: 0, rejected: 0, timeouts: 0 };

  /** @param {string} name @param {() => void} onChange */
  constructor(name, onChange) {
    this.name = name;
    this.breaker = new CircuitBreaker(onChange);
  }

  /** @param {Contract | undefined} contract */
  configure(contract) {
    this.breaker.configure(contract?.breaker, performance.now());
    this.#limits = (contract?.limits ?? []).map((limit) => {
      const window = this.#limits.find((oldLimit) => oldLimit.name === limit.name)?.window ?? new SlidingWindow();
      return { ...limit, window };
    });
  }

  /**
   * Returns a permit for one attempt, the milliseconds to wait before asking again, or the reason for a rejection.
   * @param {number} now @param {number} deadline
   */
  enter(now, deadline) {
    const permit = this.breaker.admit(now);
    if (!permit) return new CircuitOpenError(this.name, this.breaker.retryInMs(now));
    for (const { name, calls, seconds, action, window } of this.#limits) {
      const waitMs = window.msUntilBelow(calls, now, seconds);
      if (!waitMs) continue;
      this.breaker.record(permit, undefined, now);
      return action === "wait" && now + waitMs < deadline ? waitMs : new LimitReachedError(this.name, name, waitMs);
    }
    for (const { window, seconds } of this.#limits) window.add(now, seconds);
    this.counters.attempts++;
    return permit;
  }

  /** Counts a call with the outcome that its caller got. @param {boolean} failed @param {number} ms */
  countCall(failed, ms) {
    this.counters.calls++;
    if (failed) this.counters.failures++;
    let bucket = 0;
    while (bucket < LATENCY_BUCKETS_MS.length && ms > LATENCY_BUCKETS_MS[bucket]) bucket++;
    this.#buckets[bucket]++;
    this.#sumMs += ms;
  }

  /** @param {OptionalFields} fields */
  report(fields) {
    const { attempts, failedAttempts, ...counters } = this.counters;
    return {
      ...counters,
      ...(fields.attempts && { attempts, failed_attempts: failedAttempts }),
      ...(fields.latency && { latency: { buckets: [...this.#buckets], sum_ms: Math.round(this.#sumMs) } }),
    };
  }
}
