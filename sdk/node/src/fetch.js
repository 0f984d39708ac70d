/** The fetch that follows a contract's settings. */
/** @import * as api from "./api.js" */
/** @import { Outcome } from "./attempt.js" */
/** @import { Gate } from "./gate.js" */
/** @import { Integration } from "./integration.js" */
/** @import { PreparedRequest } from "./request.js" */
import { attempt } from "./attempt.js";
import { CircuitOpenError, TimeoutError } from "./errors.js";
import { needsBuffering, prepare, withBufferedBody } from "./request.js";
import { delayMs, errorRow, isFailure, isRetryable } from "./retries.js";
import { REFRESH_ACTION } from "./settings.js";
import { sleep } from "./timing.js";
import { Token } from "./token.js";
import { addTracingHeaders } from "./tracing.js";

const LOGGED_ACTIONS = ["fix_request", "alert_and_stop", "check_resource", "escalate"];

/** @param {Integration} integration @param {Gate} gate @param {api.HttpOptions} options @returns {api.LiveFetch} */
export function liveFetch(integration, gate, options) {
  const token = options.credentials && new Token(options.credentials);
  return async (input, init = {}) => {
    const startedAt = performance.now();
    const contract = integration.contract(gate.name);
    if (needsBuffering(input, init)) init = await withBufferedBody(input, init, contract.timeouts.totalMs);
    const request = prepare(input, init, contract, options);
    addTracingHeaders(request.init.headers, integration.settings.tracing);
    try {
      const call = new Call(contract, gate, request, startedAt + contract.timeouts.totalMs);
      const response = await call.run(options.fetch ?? fetch, token);
      const { action } = response.verdict;
      if (action && LOGGED_ACTIONS.includes(action))
        integration.warn(`${gate.name} returned ${response.status}: ${action}`);
      return response;
    } finally {
      gate.recordDuration(performance.now() - startedAt);
    }
  };
}

/** One call with all its attempts. */
class Call {
  #contract;
  #gate;
  #request;
  #deadline;
  #attempts = 0;
  /** @type {Outcome} */
  #outcome = { status: 0 };
  /** @type {api.ErrorRow | undefined} */
  #row;

  /** @param {api.Contract} contract @param {Gate} gate @param {PreparedRequest} request @param {number} deadline */
  constructor(contract, gate, request, deadline) {
    this.#contract = contract;
    this.#gate = gate;
    this.#request = request;
    this.#deadline = deadline;
  }

  /** @param {typeof fetch} send @param {Token | undefined} token */
  async run(send, token) {
    let bearer = token && (await token.value());
    let wasRefreshed = false;
    let retries = 0;
    for (;;) {
      if (bearer) this.#request.init.headers.authorization = `Bearer ${bearer}`;
      const rejection = await this.#attempt(send);
      if (rejection) return this.#reject(rejection);
      if (token && bearer && !wasRefreshed && this.#row?.action === REFRESH_ACTION) {
        bearer = await token.renew(bearer);
        wasRefreshed = true;
        continue;
      }
      const outcome = this.#outcome;
      if (!isRetryable(this.#contract, outcome, this.#row)) return this.#finish(undefined);
      if (!this.#request.isRepeatable && !outcome.wasNotSent && outcome.status !== 429) return this.#finish("unsafe");
      if (retries >= this.#contract.retry.maxRetries) return this.#finish("retries");
      const waitMs = delayMs(this.#contract, outcome, retries++);
      if (performance.now() + waitMs >= this.#deadline) return this.#finish("time");
      await sleep(waitMs, this.#request.init.signal);
    }
  }

  /** Makes one attempt, or returns why the gate rejects it. @param {typeof fetch} send */
  async #attempt(send) {
    const { signal, stream } = this.#request.init;
    const { counters, breaker } = this.#gate;
    signal?.throwIfAborted();
    let permit;
    while (typeof (permit = this.#gate.enter(performance.now(), this.#deadline)) === "number")
      await sleep(permit, signal);
    if (permit instanceof Error) return permit;
    if (this.#attempts++) counters.retries++;
    if (stream) this.#outcome.response?.body?.cancel().catch(() => {});
    let failed;
    try {
      this.#outcome = await attempt(send, this.#request, this.#contract, this.#deadline - performance.now());
      this.#row = errorRow(this.#contract, this.#outcome);
      failed = isFailure(this.#outcome, this.#row);
    } finally {
      breaker.record(permit, failed, performance.now());
    }
    if (failed) counters.failures++;
    if (this.#outcome.error instanceof TimeoutError) counters.timeouts++;
    return undefined;
  }

  /** @param {Error} rejection */
  #reject(rejection) {
    if (this.#attempts) return this.#finish(rejection instanceof CircuitOpenError ? "circuit" : "limit");
    this.#gate.counters.rejected++;
    throw rejection;
  }

  /** @param {api.Verdict["stoppedBy"]} stoppedBy */
  #finish(stoppedBy) {
    if (!this.#outcome.response) throw this.#outcome.error;
    const verdict = { attempts: this.#attempts, action: this.#row?.action, code: this.#row?.code, stoppedBy };
    return Object.assign(this.#outcome.response, { verdict });
  }
}
