"use strict";

/** @typedef {"database" | "try_later" | "handler" | "dead_letter" | "ambiguous_id" | "error"} Obstacle */
/**
 * @typedef {object} Wait
 * @property {number} since the message's first postponement, by the wall clock
 * @property {Obstacle} obstacle
 * @property {boolean} [endsWithAnyResult] whether the SDK will never hear how this message ends
 */

const MAX_ENTRIES = 200;
// After this long without a postponement, another instance probably has the message.
const STUCK_EXPIRY_MS = 300_000;
const STUCK_EXPIRY_AMONG_RESULTS_MS = 60_000;
const EARLY_REPORT_GAP_MS = 10_000;
const COUNT_NAMES = /** @type {const} */ ({
  done: "processed",
  duplicate: "duplicates",
  retry: "retried",
  dead_letter: "dead",
});

class Entry {
  totals = { processed: 0, duplicates: 0, retried: 0, dead: 0 };
  postponed = 0;
  /** @type {Wait | undefined} */
  oldestWait;
  postponedAt = 0;
  expiryMs = STUCK_EXPIRY_MS;

  /** @param {string} topic @param {string} group */
  constructor(topic, group) {
    this.reader = { topic, group };
  }

  get wait() {
    return performance.now() - this.postponedAt <= this.expiryMs ? this.oldestWait : undefined;
  }

  reportState() {
    const { postponed, wait } = this;
    if (!wait) return { postponed };
    const seconds = Math.max(0, Math.floor((Date.now() - wait.since) / 1_000));
    return { postponed, stuck_seconds: seconds, stuck_on: wait.obstacle };
  }
}

/** An integration's messages since the process started, by topic and group, and whether they are stuck. */
class MessageCounts {
  #warn;
  #reportSoon;
  #reportedEarlyAt = -Infinity;
  #hasWarned = false;
  /** @type {Map<string, Entry>} */
  #entries = new Map();

  /** @param {(message: string) => void} warn @param {() => void} reportSoon */
  constructor(warn, reportSoon) {
    this.#warn = warn;
    this.#reportSoon = reportSoon;
  }

  /**
   * @param {string} topic @param {string} group @param {keyof typeof COUNT_NAMES} action
   * @param {number | undefined} since the beginning of this message's wait
   */
  count(topic, group, action, since) {
    const entry = this.#openEntry(topic, group);
    entry.totals[COUNT_NAMES[action]]++;
    if (!entry.oldestWait) return;
    if (action !== "retry") entry.expiryMs = STUCK_EXPIRY_AMONG_RESULTS_MS;
    this.endWait(topic, group, entry.oldestWait.endsWithAnyResult ? entry.oldestWait.since : since);
  }

  /** @param {string} topic @param {string} group @param {number | undefined} since */
  endWait(topic, group, since) {
    const entry = this.#openEntry(topic, group);
    if (!entry.oldestWait || entry.oldestWait.since !== since) return;
    entry.oldestWait = undefined;
    this.#reportEarly();
  }

  /**
   * Counts a message that got no result, and used no signed try.
   * @param {string} topic @param {string} group @param {Wait} wait
   */
  postpone(topic, group, wait) {
    const entry = this.#openEntry(topic, group);
    entry.postponed++;
    if (!entry.wait) this.#reportEarly();
    else if (entry.wait.since < wait.since) return;
    entry.oldestWait = wait;
    entry.postponedAt = performance.now();
    entry.expiryMs = STUCK_EXPIRY_MS;
  }

  report() {
    if (this.#entries.size > MAX_ENTRIES && !this.#hasWarned) {
      this.#hasWarned = true;
      this.#warn(`messages are only reported for ${MAX_ENTRIES} pairs of topic and group`);
    }
    return [...this.#entries.values()]
      .slice(0, MAX_ENTRIES)
      .map((entry) => ({ ...entry.reader, ...entry.totals, ...entry.reportState() }));
  }

  /** @param {string} topic @param {string} group */
  #openEntry(topic, group) {
    const key = `${topic}\n${group}`;
    const entry = this.#entries.get(key) ?? new Entry(topic, group);
    this.#entries.set(key, entry);
    return entry;
  }

  /** Failing messages among healthy ones must not cause a report each. */
  #reportEarly() {
    if (performance.now() - this.#reportedEarlyAt < EARLY_REPORT_GAP_MS) return;
    this.#reportedEarlyAt = performance.now();
    this.#reportSoon();
  }
}

exports.MessageCounts = MessageCounts;
