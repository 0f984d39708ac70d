/** The fetch that follows a contract's settings. */
/** @import * as api from "./api.js" */
/** @import { Outcome } from "./attempt.js" */
/** @import { Period } from "./breaker.js" */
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
    const { headers, signal, stream } = this.#request.init;
    let bearer = token && (await token.value());
    let wasRefreshed = false;
    let retries = 0;
    for (;;) {
      signal?.throwIfAborted();
      const now = performance.now();
      const permit = this.#gate.enter(now, this.#deadline);
      if (typeof permit === "number") {
        await sleep(permit, signal);
        continue;
      }
      if (permit instanceof Error) return this.#reject(permit);
      if (bearer) headers.authorization = `Bearer ${bearer}`;
      if (this.#attempts++) this.#gate.counters.retries++;
      if (stream) this.#outcome.response?.body?.cancel().catch(() => {});
      try {
        this.#record(permit, await attempt(send, this.#request, this.#contract, this.#deadline - now));
      } catch (error) {
        this.#gate.breaker.record(permit, undefined, performance.now());
        throw error;
      }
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
      await sleep(waitMs, signal);
    }
  }

  /** @param {Period} permit @param {Outcome} outcome */
  #record(permit, outcome) {
    const { counters, breaker } = this.#gate;
    this.#outcome = outcome;
    this.#row = errorRow(this.#contract, outcome);
    const failed = isFailure(outcome, this.#row);
    breaker.record(permit, failed, performance.now());
    if (failed) counters.failures++;
    if (outcome.error instanceof TimeoutError) counters.timeouts++;
  }

  /** @param {Error} rejection */
  #reject(rejection) {
    if (this.#attempts) return this.#finish(rejection instanceof CircuitOpenError ? "circuit" : "limit");
    this.#gate.counters.rejected++;
    throw rejection;
  }

  /** @param {api.Verdict["stoppedBy"]} stoppedBy */
  #finish(stoppedBy) {
    const response = /** @type {Response & { verdict: api.Verdict } | undefined} */ (this.#outcome.response);
    if (!response) throw this.#outcome.error;
    response.verdict = { attempts: this.#attempts, action: this.#row?.action, code: this.#row?.code, stoppedBy };
    return response;
  }
}
