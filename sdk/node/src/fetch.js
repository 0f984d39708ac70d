"use strict";

/** The fetch that follows a contract's settings. */
/** @import * as api from "./api.js" */
/** @import { Outcome } from "./attempt.js" */
/** @import { Period } from "./breaker.js" */
/** @import { Gate } from "./gate.js" */
/** @import { Integration } from "./integration.js" */
/** @import { CallOptions, PreparedRequest } from "./request.js" */
const { AttemptTimer, attempt } = require("./attempt.js");
const { isPipedForm, withStreamedForm } = require("./bodies.js");
const {
  CircuitOpenError,
  NoSettingsError,
  TimeoutError,
  isCancellation,
  isClientTimeout,
  isTimeoutSignal,
} = require("./errors.js");
const { recordCall } = require("./handler-calls.js");
const { OpenBody } = require("./open-body.js");
const {
  hasOriginOf,
  hidesGraphql,
  lacksUrl,
  needsBuffering,
  prepare,
  selectSettings,
  withBufferedBody,
} = require("./request.js");
const { discardBody } = require("./response.js");
const { asksTooLong, computeDelayMs, findErrorRow, isFailure, isRetryable, isUnanswered } = require("./retries.js");
const { hasTimeouts, REFRESH_ACTION } = require("./settings.js");
const { keepSingleTrace } = require("./single-trace.js");
const { RetryDetector } = require("./stacked-retries.js");
const { sleep, waitAtMost } = require("./timing.js");
const { Token } = require("./token.js");
const { TokenPause } = require("./token-pause.js");
const { addTracingHeaders } = require("./tracing.js");

const LOGGED_ACTIONS = ["fix_request", "alert_and_stop", "check_resource", "escalate"];
const UNKNOWN_OUTCOME = "an earlier attempt got no answer, so the outcome is unknown; check whether the work was done";
// A call that has spent this part of its total time in the client's queues didn't leave the provider its time.
const QUEUED_PART = 0.1;
// Timers can fire a little early.
const TIMER_SLACK_MS = 5;

/**
 * Returns a fetch that follows redirects itself, so that credentials stay at their origin.
 * @param {Integration} integration @param {Gate} gate @param {api.HttpOptions} options
 * @returns {(input: string | URL | Request, init?: CallOptions) => Promise<api.LiveResponse>}
 */
function createLiveFetch(integration, gate, options) {
  const send = /** @type {typeof fetch | undefined} */ (options.fetch);
  const makeCall = createCaller(integration, gate, options);
  return async (input, init = {}) => {
    if (integration.starting) await integration.waitForStart(init.signal);
    const startedAt = performance.now();
    const common = integration.contract(gate.name);
    if (hidesGraphql(input, common)) init = await withBufferedBody(input, init, common.timeouts.totalMs);
    const contract = selectSettings(input, init, common, options);
    if (isPipedForm(init.body)) init = withStreamedForm(init);
    if (needsBuffering(input, init)) init = await withBufferedBody(input, init, contract.timeouts.totalMs);
    const request = prepare(input, init, contract, options);
    if (!request) {
      gate.currentTally.countError(performance.now() - startedAt);
      throw new NoSettingsError(`${contract.name} has no endpoint; add one to the design record, or pass baseUrl`);
    }
    return makeCall(contract, request, send ?? fetch, startedAt);
  };
}

/**
 * @callback Caller makes a call with all its attempts
 * @param {api.Contract} contract @param {PreparedRequest} request @param {typeof fetch} send @param {number} startedAt
 * @returns {Promise<api.LiveResponse>}
 */

/** @param {Integration} integration @param {Gate} gate @param {api.HttpOptions} options @returns {Caller} */
function createCaller(integration, gate, options) {
  const token = options.credentials && new Token(options.credentials, new TokenPause());
  const detector = new RetryDetector();
  let hasWarnedOfOrigin = false;
  for (const name of Object.keys(options)) {
    if (name !== "baseUrl" && /^base_?url$/i.test(name)) {
      integration.warn(`${gate.name}: the option ${name} has no effect. Did you mean baseUrl?`);
    }
  }

  /** @param {PreparedRequest} request */
  function warnOfRetries(request) {
    const sign = !gate.hasWarnedOfRetries && detector.findSign(request);
    if (!sign) return;
    gate.hasWarnedOfRetries = true;
    const advice = "This multiplies the attempts that the settings allow: switch its retries off";
    integration.warn(`${gate.name}: the client retries by itself (${sign}). ${advice}`);
  }

  /** @param {string} url @param {api.Contract} contract */
  function selectToken(url, contract) {
    if (!token || hasOriginOf(url, options.baseUrl ?? contract.endpoint)) return token;
    if (!hasWarnedOfOrigin) {
      integration.warn(`${gate.name}: ${new URL(url).host} is not the endpoint's origin and gets no credentials`);
    }
    hasWarnedOfOrigin = true;
    return undefined;
  }

  return async (contract, request, send, startedAt) => {
    const { tracing } = integration.settingsFor(gate.name);
    addTracingHeaders(request.init.headers, tracing);
    if (options.baseUrl) gate.ownUrl.hasOwnBase = true;
    if (!lacksUrl(request)) gate.ownUrl.noteCall(request, contract.endpoint);
    const call = new Call(contract, gate, request, startedAt);
    if (contract.retry.maxRetries || hasTimeouts(contract)) warnOfRetries(request);
    const endTrace = tracing.traceparent ? keepSingleTrace(request.init.headers.traceparent) : undefined;
    let response;
    try {
      response = await call.run(send, selectToken(request.url, contract));
    } finally {
      endTrace?.();
      if (call.attempts) detector.remember(request, response?.status ?? 0);
    }
    const { action, isOutcomeUnknown } = response.verdict;
    if (isOutcomeUnknown) integration.warn(`${gate.name} returned ${response.status}: ${UNKNOWN_OUTCOME}`);
    if (action && LOGGED_ACTIONS.includes(action)) {
      integration.warn(`${gate.name} returned ${response.status}: ${action}`);
    }
    return response;
  };
}

/** One call with all its attempts. */
class Call {
  #contract;
  #gate;
  #tally;
  #request;
  #startedAt;
  #deadline;
  #queuedMs = 0;
  /** Whether the last attempt with a result has failed. */
  #hasFailedSoFar = false;
  #isCounted = false;
  #wasRefreshed = false;
  #hasUnansweredAttempt = false;
  /** @type {AttemptTimer | undefined} that of the last attempt */
  #timer;
  /** @type {number | undefined} the client's own timeout, if that has ended an attempt since the last answer */
  #expiredTimeoutMs;
  attempts = 0;
  /** @type {Outcome} */
  #outcome = { status: 0 };
  /** @type {api.ErrorRow | undefined} */
  #row;

  /** @param {api.Contract} contract @param {Gate} gate @param {PreparedRequest} request @param {number} startedAt */
  constructor(contract, gate, request, startedAt) {
    this.#contract = contract;
    this.#gate = gate;
    this.#tally = gate.currentTally;
    this.#tally.ownTimeoutMs = request.init.ownTimeoutMs;
    this.#request = request;
    this.#startedAt = startedAt;
    this.#deadline = startedAt + contract.timeouts.totalMs;
  }

  /** @param {typeof fetch} send @param {Token | undefined} token */
  async run(send, token) {
    try {
      return await this.#sendAttempts(send, token);
    } catch (error) {
      this.#countError(error);
      throw error;
    }
  }

  /** @param {unknown} error */
  #countError(error) {
    const ms = performance.now() - this.#startedAt;
    const ownTimeoutMs = this.#expiredTimeoutMs ?? this.#findOwnTimeoutMs(error);
    if (ownTimeoutMs !== undefined) this.#tally.countOwnTimeout(ownTimeoutMs);
    if (this.#isCounted) return;
    // A caller that runs out of time got a failure. Another cancellation has the outcome of the attempts so far.
    const { signal } = this.#request.init;
    const isOwnTimeout = error === signal?.reason && signal?.reason?.name === "TimeoutError";
    if (this.#hasFailedSoFar || (isOwnTimeout && this.attempts > 0)) this.#tally.countError(ms);
    else if (signal?.aborted || isCancellation(error)) this.#tally.cancelled++;
  }

  /** Returns the timeout that ended the call, unless it is a signed one. @param {unknown} error */
  #findOwnTimeoutMs(error) {
    if (!this.#timer) return undefined;
    const { signal, ownTimeoutMs } = this.#request.init;
    const isAxiosTimeout = error instanceof TimeoutError && (error.cause || error === signal?.reason);
    if (isAxiosTimeout && ownTimeoutMs) return ownTimeoutMs;
    if (isTimeoutSignal(signal)) return performance.now() - this.#startedAt;
    return isClientTimeout(error) ? performance.now() - this.#timer.startedAt : undefined;
  }

  /** @param {typeof fetch} send @param {Token | undefined} token */
  async #sendAttempts(send, token) {
    const { headers, signal, stream } = this.#request.init;
    let bearer = token?.current;
    if (token && !bearer) bearer = await this.#waitForToken(token, token.value());
    let retries = 0;
    for (;;) {
      signal?.throwIfAborted();
      const askedAt = performance.now();
      let permit = this.#gate.queue.enter(this.#deadline, this.attempts > 0, signal);
      if (permit instanceof Promise) permit = await permit;
      if (permit instanceof CircuitOpenError) permit = await this.#waitForTrials(permit);
      if (permit instanceof Error) return this.#reject(permit);
      if (bearer) headers.authorization = `Bearer ${bearer}`;
      this.#tally.counters.attempts++;
      if (this.attempts++) this.#tally.counters.retries++;
      else recordCall("sent");
      if (stream) discardBody(this.#outcome.response);
      const timer = new AttemptTimer(this.#contract, this.#deadline, stream);
      this.#timer = timer;
      try {
        this.#outcome = await attempt(send, this.#request, timer, this.#contract);
      } catch (error) {
        this.#recordAbort(permit, timer);
        throw error;
      }
      this.#queuedMs += timer.startedAt - askedAt;
      this.#record(permit, timer);
      if (timer.isQueued && this.attempts === 1 && this.#outcome.error instanceof TimeoutError) {
        this.#tally.counters.rejected++;
        throw this.#outcome.error;
      }
      if (token && bearer && !this.#wasRefreshed && this.#needsNewToken()) {
        bearer = await this.#waitForToken(token, token.renew(bearer));
        this.#wasRefreshed = true;
        continue;
      }
      const outcome = this.#outcome;
      if (!isRetryable(this.#contract, outcome, this.#row)) return this.#finish(undefined);
      if (!this.#request.isRepeatable && !outcome.wasNotHandled) return this.#finish("unsafe");
      if (retries >= this.#contract.retry.maxRetries) return this.#finish("retries");
      const waitMs = computeDelayMs(this.#contract, outcome, retries++);
      if (performance.now() + waitMs >= this.#deadline) return this.#finish("time");
      if (asksTooLong(this.#contract, outcome)) return this.#finish("time");
      if (!this.#gate.takeRetry()) return this.#finish("budget");
      this.#hasFailedSoFar = isFailure(outcome, this.#row);
      await sleep(waitMs, signal);
    }
  }

  /** Returns a permit, or the reason for a rejection. @param {CircuitOpenError} rejection */
  async #waitForTrials(rejection) {
    const { breaker, queue, trials } = this.#gate;
    const { signal } = this.#request.init;
    const { round } = trials;
    if (!trials.letsNewCallWait(performance.now())) return rejection;
    /** @type {Awaited<ReturnType<typeof queue.enter>>} */
    let admission = rejection;
    while (admission instanceof CircuitOpenError && trials.round === round) {
      const now = performance.now();
      const waitMs = trials.computeWaitMs(now);
      if (breaker.state(now) !== "half_open" || now + waitMs >= this.#deadline) break;
      await sleep(waitMs, signal);
      admission = await queue.enter(this.#deadline, this.attempts > 0, signal);
    }
    return admission;
  }

  /** The timeout of RxJS, for one, arrives as a cancellation. @param {Period} permit @param {AttemptTimer} timer */
  #recordAbort(permit, timer) {
    const gate = this.#gate;
    const { signal } = this.#request.init;
    if (!signal?.aborted) {
      this.#hasFailedSoFar ||= lacksUrl(this.#request);
      gate.excuse(permit, "invalid", timer.startedAt);
    } else if (timer.isQueued) {
      gate.excuse(permit, "queued", timer.startedAt);
    } else if (timer.hasHadFairTime(signal.reason?.name === "TimeoutError")) {
      this.#hasFailedSoFar = true;
      this.#tally.counters.timeouts++;
      this.#leave(permit, true, timer);
    } else if (signal.reason?.name === "TimeoutError") {
      this.#tally.counters.timeouts++;
      gate.excuse(permit, "caller_timeout", timer.startedAt);
    } else {
      gate.excuse(permit, "cancelled", timer.startedAt);
    }
  }

  /** @param {Period} permit @param {boolean} failed @param {AttemptTimer} timer */
  #leave(permit, failed, timer) {
    this.#gate.leave(permit, failed, timer.startedAt);
    if (failed) this.#tally.counters.failedAttempts++;
  }

  #needsNewToken() {
    const { redirects } = this.#outcome;
    if (this.#row?.action !== REFRESH_ACTION || redirects?.hasLeftOrigin) return false;
    // The request that caused a redirect may have had its effect.
    return !redirects?.count || this.#request.isRepeatable;
  }

  /** @param {Token} token @param {Promise<string>} fetching */
  async #waitForToken(token, fetching) {
    const { signal } = this.#request.init;
    const wasAborted = signal?.aborted;
    try {
      const bearer = await waitAtMost(fetching, this.#deadline - performance.now(), signal);
      if (bearer) return bearer;
      const timeout = new TimeoutError(`${this.#contract.name}: the credentials didn't arrive in time`);
      token.abandonFetch(timeout);
      throw timeout;
    } catch (error) {
      const isCancelled = wasAborted || (signal?.aborted && signal.reason?.name !== "TimeoutError");
      if (!isCancelled) this.#countCredentialFailure();
      throw error;
    }
  }

  #countCredentialFailure() {
    this.#isCounted = true;
    this.#tally.countCredentialFailure(performance.now() - this.#startedAt);
  }

  /** @param {Period} permit @param {AttemptTimer} timer */
  #record(permit, timer) {
    const { counters } = this.#tally;
    const outcome = this.#outcome;
    this.#row = findErrorRow(this.#contract, outcome);
    this.#hasUnansweredAttempt ||= isUnanswered(outcome);
    const hasQueued = timer.isQueued || this.#queuedMs > this.#contract.timeouts.totalMs * QUEUED_PART;
    const isExcused = hasQueued && !outcome.response && performance.now() >= this.#deadline - TIMER_SLACK_MS;
    if (isExcused) this.#gate.excuse(permit, "queued", timer.startedAt);
    else this.#leave(permit, isFailure(outcome, this.#row), timer);
    if (outcome.error instanceof TimeoutError) counters.timeouts++;
    if (outcome.response) this.#expiredTimeoutMs = undefined;
    else this.#expiredTimeoutMs = this.#findOwnTimeoutMs(outcome.error) ?? this.#expiredTimeoutMs;
  }

  /** @param {Error} rejection */
  #reject(rejection) {
    if (this.attempts) return this.#finish(rejection instanceof CircuitOpenError ? "circuit" : "limit");
    this.#tally.counters.rejected++;
    recordCall("refused");
    throw rejection;
  }

  /** @param {boolean} failed @param {unknown} stream the body, if the caller has yet to read it */
  #count(failed, stream) {
    const ms = performance.now() - this.#startedAt;
    const wasRetried = this.attempts > (this.#wasRefreshed ? 2 : 1);
    const success = wasRetried ? "rescued" : "succeeded";
    const ending = failed ? "failed" : success;
    const { signal } = this.#request.init;
    this.#isCounted = true;
    this.#tally.countCall(failed, ms);
    const succeeded = this.#outcome.response ? this.#tally.countAnswer(this.#outcome, failed) : false;
    if (stream) new OpenBody(this.#tally, ending, succeeded, this.#startedAt).watch(stream, this.#timer, signal);
    else this.#tally.countWholeCall(ending, ms);
  }

  /** @param {api.Verdict["stoppedBy"]} stoppedBy */
  #finish(stoppedBy) {
    const failed = isFailure(this.#outcome, this.#row);
    const isStreamed = this.#request.init.stream && !this.#outcome.isBuffered;
    this.#count(failed, isStreamed ? this.#outcome.response?.body : undefined);
    const response = /** @type {Response & { verdict: api.Verdict } | undefined} */ (this.#outcome.response);
    if (!response) throw this.#outcome.error;
    response.verdict = { attempts: this.attempts, action: this.#row?.action, code: this.#row?.code, stoppedBy };
    if (this.#hasUnansweredAttempt && this.#row?.action === "skip_as_duplicate") {
      response.verdict.isOutcomeUnknown = true;
    }
    return response;
  }
}

exports.createCaller = createCaller;
exports.createLiveFetch = createLiveFetch;
