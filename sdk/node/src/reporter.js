"use strict";

/** @import { Follower } from "./follower.js" */
/** @import { Integration } from "./integration.js" */
/** @import { Remote } from "./remote.js" */
const { describe } = require("./errors.js");
const { LAST_REPORT_MS } = require("./exit.js");
const { StatusError, getRequestedWaitMs } = require("./remote.js");
const { Schedule } = require("./schedule.js");
const { Backoff, pickBetween, waitAtMost } = require("./timing.js");
const { UnservedCalls } = require("./unserved.js");
const { SDK } = require("./version.js");

const GATHER_MS = 50;
const MAX_WARNINGS = 200;
const MAX_ATTEMPTS_PER_REQUEST = 1_000;

/** Tells the registry which releases this process uses, its circuit breakers and its counters. */
class Reporter {
  #remote;
  #followers;
  #identity;
  #backoff = new Backoff();
  #isFailing = false;
  #unserved = new UnservedCalls();
  #loggedWarnings = new Set();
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
      if (this.#listAnswered().length) await this.#send(true);
      return true;
    });
    try {
      if (!(await waitAtMost(lastReport, LAST_REPORT_MS))) throw new Error("the registry didn't respond in time");
    } catch (error) {
      this.#listAnswered()[0]?.warn(`the last report failed, so the latest calls are not counted: ${describe(error)}`);
    }
  }

  /** Returns the last report of a process that is exiting, and can't wait for promises. */
  buildLastReport() {
    const [integration] = this.#listAnswered();
    if (!integration) return undefined;
    const request = this.#remote.describePost("instances", this.#buildReport(true), !process.exitCode);
    if (!request) integration.warn("the latest calls are not counted: with a dispatcher, await close() before exiting");
    return request && { request, warn: integration.warn.bind(integration) };
  }

  /** @param {boolean} isLast */
  #buildReport(isLast) {
    const reports = this.#listServed().map((integration) => [integration.name, integration.report(isLast)]);
    const integrations = [...this.#followers.values()].map((follower) => follower.integration);
    const unserved = this.#unserved.report(integrations, isLast);
    return { ...this.#identity, integrations: Object.fromEntries(reports), unserved };
  }

  async #report() {
    const [integration] = this.#listAnswered();
    if (!integration) return;
    try {
      const seconds = await this.#send();
      this.#isFailing = false;
      this.#backoff.reset();
      this.schedule.runWithin(seconds * pickBetween(800, 1_000));
    } catch (error) {
      if (!this.#isFailing && !this.#remote.isClosed) {
        integration.warn(`the report failed: ${describe(error)}`);
      }
      this.#isFailing = true;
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
    if (Array.isArray(reply.warnings)) this.#logOnce(reply.warnings.map(String));
    return Math.min(Math.max(Number(reply.report_every_seconds) || 30, 1), 3_600);
  }

  /** @param {string[]} warnings */
  #logOnce(warnings) {
    for (const warning of warnings) {
      if (this.#loggedWarnings.has(warning) || this.#loggedWarnings.size >= MAX_WARNINGS) continue;
      this.#loggedWarnings.add(warning);
      this.#listAnswered()[0].warn(`the registry left out part of a report: ${warning}`);
    }
  }

  /** Reports begin once the registry has answered a request for settings, even if it has none. */
  #listAnswered() {
    const followers = [...this.#followers.values()].filter((follower) => follower.isServed || follower.wasMissing);
    return followers.map((follower) => follower.integration);
  }

  #listServed() {
    const followers = [...this.#followers.values()];
    return followers.filter((follower) => follower.isServed).map((follower) => follower.integration);
  }

  /** @param {Integration} integration */
  async #reportResolved({ name, resolvedAttempts }) {
    while (resolvedAttempts.length) {
      const batch = resolvedAttempts.slice(0, MAX_ATTEMPTS_PER_REQUEST);
      for (const group of new Set(batch.map((resolution) => resolution.group))) {
        const attempts = batch.filter((resolution) => resolution.group === group).map(({ attempt }) => attempt);
        const report = { integration: name, attempts, group };
        await this.#remote.post("dead-letters/resolved", report).catch((error) => {
          const isPermanent = error instanceof StatusError && [404, 422].includes(error.status);
          if (!isPermanent) throw error;
        });
      }
      resolvedAttempts.splice(0, batch.length);
    }
  }
}

exports.Reporter = Reporter;
