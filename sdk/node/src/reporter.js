/** @import { Follower } from "./follower.js" */
/** @import { Integration } from "./integration.js" */
/** @import { Remote } from "./remote.js" */
import { describe } from "./errors.js";
import { LATENCY_BUCKETS_MS } from "./gate.js";
import { StatusError, requestedWaitMs } from "./remote.js";
import { Schedule } from "./schedule.js";
import { Backoff, between } from "./timing.js";
import { SDK } from "./version.js";

const GATHER_MS = 200;
const MAX_ATTEMPTS_PER_REQUEST = 1_000;

/** Tells the registry which releases this process uses, its circuit breakers and its counters. */
export class Reporter {
  #remote;
  #followers;
  #identity;
  #backoff = new Backoff();
  #acceptsLatency = false;
  #isFailing = false;
  schedule = new Schedule(
    () => this.#report(),
    () => performance.now(),
  );

  /** @param {Remote} remote @param {ReadonlyMap<string, Follower>} followers @param {string} instance */
  constructor(remote, followers, instance) {
    this.#remote = remote;
    this.#followers = followers;
    this.#identity = { instance, sdk: SDK, started_at: new Date() };
  }

  reportSoon() {
    this.schedule.runWithin(GATHER_MS);
  }

  async #report() {
    const served = [...this.#followers.values()].filter((each) => each.isServed).map((each) => each.integration);
    if (!served.length) return;
    try {
      const integrations = Object.fromEntries(served.map((each) => [each.name, each.report(this.#acceptsLatency)]));
      const answer = await this.#remote.post("instances", { ...this.#identity, integrations });
      for (const integration of served) await this.#reportResolved(integration);
      this.#acceptsLatency = String(answer.latency_buckets_ms) === String(LATENCY_BUCKETS_MS);
      this.#isFailing = false;
      this.#backoff.reset();
      const seconds = Math.min(Math.max(Number(answer.report_every_seconds) || 30, 1), 3_600);
      this.schedule.runWithin(seconds * between(800, 1_000));
    } catch (error) {
      if (!this.#isFailing && !this.#remote.isClosed) served[0].warn(`the report failed: ${describe(error)}`);
      this.#isFailing = true;
      this.#acceptsLatency = false;
      this.schedule.pause(this.#backoff.next(requestedWaitMs(error)));
      this.reportSoon();
    }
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
