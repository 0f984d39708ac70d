"use strict";

/** @import { Follower } from "./follower.js" */
/** @import { Integration } from "./integration.js" */
/** @import { Remote } from "./remote.js" */
const { isDeepStrictEqual } = require("./builtins.js").util;
const { describe } = require("./errors.js");
const { LAST_REPORT_MS } = require("./exit.js");
const { LATENCY_BUCKETS_MS } = require("./gate.js");
const { StatusError, getRequestedWaitMs } = require("./remote.js");
const { Schedule } = require("./schedule.js");
const { Backoff, pickBetween, waitAtMost } = require("./timing.js");
const { SDK } = require("./version.js");

const GATHER_MS = 50;
const NO_OPTIONAL_FIELDS = { latency: false, attempts: false, callerTimeouts: false };
const MAX_ATTEMPTS_PER_REQUEST = 1_000;

/** Tells the registry which releases this process uses, its circuit breakers and its counters. */
class Reporter {
  #remote;
  #followers;
  #identity;
  #backoff = new Backoff();
  #fields = NO_OPTIONAL_FIELDS;
  #isFailing = false;
  schedule = new Schedule(
    () => this.#report(),
    () => performance.now(),
  );

  /** @param {Remote} remote @param {ReadonlyMap<string, Follower>} followers @param {string} instance */
  constructor(remote, followers, instance) {
    this.#remote = remote;
    this.#followers = followers;
    // The microseconds tell apart the workers of a cluster that have one name and start together.
    const microseconds = String((process.hrtime.bigint() / 1_000n) % 1_000n).padStart(3, "0");
    this.#identity = { instance, sdk: SDK, started_at: new Date().toISOString().replace("Z", `${microseconds}Z`) };
  }

  reportSoon() {
    this.schedule.runWithin(GATHER_MS);
  }

  /** Stops the regular reports, and sends a last one. It gives up after two seconds. */
  async close() {
    const lastReport = this.schedule.stop().then(async () => {
      await this.#sendLastReport();
      return true;
    });
    try {
      if (!(await waitAtMost(lastReport, LAST_REPORT_MS))) throw new Error("the registry didn't respond in time");
    } catch (error) {
      this.#listServed()[0]?.warn(`the last report failed, so the latest calls are not counted: ${describe(error)}`);
    }
  }

  /** Returns the last report of a process that is exiting, and can't wait for promises. */
  buildLastReport() {
    const [integration] = this.#listServed();
    if (!integration) return undefined;
    const request = this.#remote.describePost("instances", this.#buildReport(true), !process.exitCode);
    if (!request) integration.warn("the latest calls are not counted: with a dispatcher, await close() before exiting");
    return request && { request, warn: integration.warn.bind(integration) };
  }

  /** @param {boolean} isLast */
  #buildReport(isLast) {
    const reports = this.#listServed().map((integration) => [
      integration.name,
      integration.report(this.#fields, isLast),
    ]);
    return { ...this.#identity, integrations: Object.fromEntries(reports) };
  }

  async #sendLastReport() {
    if (!this.#listServed().length) return;
    const oldFields = this.#fields;
    await this.#send(true);
    // A short job only learns from this answer which fields the registry accepts.
    if (!isDeepStrictEqual(oldFields, this.#fields)) await this.#send(true);
  }

  async #report() {
    const servedIntegrations = this.#listServed();
    if (!servedIntegrations.length) return;
    try {
      const seconds = await this.#send();
      this.#isFailing = false;
      this.#backoff.reset();
      this.schedule.runWithin(seconds * pickBetween(800, 1_000));
    } catch (error) {
      if (!this.#isFailing && !this.#remote.isClosed) {
        servedIntegrations[0].warn(`the report failed: ${describe(error)}`);
      }
      this.#isFailing = true;
      this.#fields = NO_OPTIONAL_FIELDS;
      this.schedule.pause(this.#backoff.next(getRequestedWaitMs(error)));
      this.reportSoon();
    }
  }

  /** Returns the seconds until the next report. */
  async #send(isLast = false) {
    const servedIntegrations = this.#listServed();
    const reply = await this.#remote.post("instances", this.#buildReport(isLast), isLast);
    for (const integration of servedIntegrations) integration.acceptShares(reply.shares?.[integration.name]);
    for (const integration of servedIntegrations) await this.#reportResolved(integration);
    this.#fields = {
      latency: String(reply.latency_buckets_ms) === String(LATENCY_BUCKETS_MS),
      attempts: reply.accepts_attempts === true,
      callerTimeouts: reply.accepts_caller_timeouts === true,
    };
    return Math.min(Math.max(Number(reply.report_every_seconds) || 30, 1), 3_600);
  }

  #listServed() {
    const followers = [...this.#followers.values()];
    return followers.filter((follower) => follower.isServed).map((follower) => follower.integration);
  }

  /** @param {Integration} integration */
  async #reportResolved({ name, resolvedAttempts }) {
    while (resolvedAttempts.length) {
      const attempts = resolvedAttempts.slice(0, MAX_ATTEMPTS_PER_REQUEST);
      await this.#remote.post("dead-letters/resolved", { integration: name, attempts }).catch((error) => {
        const isPermanent = error instanceof StatusError && [404, 422].includes(error.status);
        if (!isPermanent) throw error;
      });
      resolvedAttempts.splice(0, attempts.length);
    }
  }
}

exports.Reporter = Reporter;
