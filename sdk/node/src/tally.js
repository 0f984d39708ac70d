/** @import { Outcome } from "./attempt.js" */
/** @import { OpenBody } from "./open-body.js" */

const LATENCY_BUCKETS_MS = [5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000];
const OWN_TIMEOUT_REPORTED_MS = 300_000;
const REFUSALS = [401, 403, 429];
const MAX_OPEN_BODIES = 2_000;

/** @typedef {"succeeded" | "rescued" | "failed"} Ending */

/** The totals of a contract's calls. */
class Tally {
  #latency = createBuckets();
  #sumMs = 0;
  #successes = createBuckets();
  #failures = createBuckets();
  #slowestSuccessMs = 0;
  #rescued = 0;
  #succeeded = 0;
  #refused = 0;
  #notFound = 0;
  #credentialFailures = 0;
  #ownTimeouts = 0;
  #lastOwnTimeout = { ms: 0, at: -Infinity };
  #bodyFailures = 0;
  #bodyTimeouts = 0;
  /** @type {Set<OpenBody>} */
  #openBodies = new Set();
  /** @type {number | undefined} the client's own timeout for the latest call */
  ownTimeoutMs;
  cancelled = 0;
  counters = { calls: 0, failures: 0, attempts: 0, failedAttempts: 0, retries: 0, rejected: 0, timeouts: 0 };

  get hasCalls() {
    return this.counters.calls + this.cancelled > 0;
  }

  /** Counts a call when its caller gets the outcome. @param {boolean} failed @param {number} ms */
  countCall(failed, ms) {
    this.counters.calls++;
    if (failed) this.counters.failures++;
    this.#latency[findBucket(ms)]++;
    this.#sumMs += ms;
  }

  /**
   * Notes the answer that the caller got, and returns whether it is a success.
   * @param {Outcome} outcome @param {boolean} failed
   */
  countAnswer({ status, graphql = "success" }, failed) {
    const succeeded = !failed && status < 400 && graphql === "success";
    if (succeeded) this.#succeeded++;
    if (REFUSALS.includes(status) || graphql === "refusal") this.#refused++;
    if (status === 404) this.#notFound++;
    return succeeded;
  }

  /** Adds the duration of a counted call, with its body. @param {Ending} ending @param {number} ms */
  countWholeCall(ending, ms) {
    if (ending === "failed") {
      this.#failures[findBucket(ms)]++;
      return;
    }
    this.#successes[findBucket(ms)]++;
    this.#slowestSuccessMs = Math.max(this.#slowestSuccessMs, Math.ceil(ms));
    if (ending === "rescued") this.#rescued++;
  }

  /** Counts a call that ended without a response. @param {number} ms */
  countError(ms) {
    this.countCall(true, ms);
    this.countWholeCall("failed", ms);
  }

  /** Counts a call that ended for want of the service's own credentials. @param {number} ms */
  countCredentialFailure(ms) {
    this.countError(ms);
    this.#credentialFailures++;
  }

  /**
   * Only reports show it, because metrics end at the headers.
   * @param {boolean} isTimeout @param {boolean} hadSucceeded
   */
  countBodyFailure(isTimeout, hadSucceeded) {
    if (hadSucceeded) this.#succeeded--;
    this.#bodyFailures++;
    if (isTimeout) this.#bodyTimeouts++;
  }

  /** @param {number} ms */
  countOwnTimeout(ms) {
    this.#ownTimeouts++;
    this.#lastOwnTimeout = { ms: Math.ceil(ms), at: performance.now() };
  }

  /** @param {OpenBody} body */
  addBody(body) {
    if (this.#openBodies.size >= MAX_OPEN_BODIES) this.#makeRoom();
    this.#openBodies.add(body);
  }

  /** @param {OpenBody} body */
  removeBody(body) {
    this.#openBodies.delete(body);
  }

  /** @param {boolean} isLast */
  report(isLast) {
    const longestOpenMs = Math.max(0, ...[...this.#openBodies].map((body) => body.review(isLast)));
    const { attempts, failedAttempts, ...counters } = this.counters;
    return {
      ...counters,
      failures: counters.failures + this.#bodyFailures,
      timeouts: counters.timeouts + this.#bodyTimeouts,
      attempts,
      failed_attempts: failedAttempts,
      succeeded: this.#succeeded,
      refused: this.#refused,
      not_found: this.#notFound,
      credential_failures: this.#credentialFailures,
      latency: { buckets: [...this.#latency], sum_ms: Math.round(this.#sumMs) },
      whole_calls: this.#reportWholeCalls(longestOpenMs),
    };
  }

  /** @param {number} longestOpenMs */
  #reportWholeCalls(longestOpenMs) {
    const isRecent = performance.now() - this.#lastOwnTimeout.at < OWN_TIMEOUT_REPORTED_MS;
    return {
      successes: [...this.#successes],
      failures: [...this.#failures],
      slowest_success_ms: this.#slowestSuccessMs,
      longest_open_ms: Math.ceil(longestOpenMs),
      rescued: this.#rescued,
      cancelled: this.cancelled,
      own_timeouts: this.#ownTimeouts,
      own_timeout_ms: isRecent ? this.#lastOwnTimeout.ms : (this.ownTimeoutMs ?? null),
    };
  }

  /** Counts the unread bodies, and forgets the younger ones that are being read. Those still count when they end. */
  #makeRoom() {
    const bodiesInUse = [...this.#openBodies].filter((body) => body.review(true) > 0);
    this.#openBodies = new Set(bodiesInUse.slice(0, MAX_OPEN_BODIES / 2));
  }
}

function createBuckets() {
  return [0, ...LATENCY_BUCKETS_MS.map(() => 0)];
}

/** @param {number} ms */
function findBucket(ms) {
  let bucket = 0;
  while (bucket < LATENCY_BUCKETS_MS.length && ms > LATENCY_BUCKETS_MS[bucket]) bucket++;
  return bucket;
}

exports.Tally = Tally;
