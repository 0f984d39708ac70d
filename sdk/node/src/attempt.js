"use strict";

/** Sends one request within its time limits. */
/** @import { Contract } from "./api.js" */
/** @import { PreparedRequest } from "./request.js" */
const { promises: streams } = require("./builtins.js").stream;
const { setImmediate } = require("./builtins.js").timers;
const { watchAgent, watchDispatcher } = require("./connection-queue.js");
const { TimeoutError, isError, isRedirectError } = require("./errors.js");
const { judgeAnswer, readAhead, shouldRead } = require("./graphql-answers.js");
const { RedirectChain } = require("./redirects.js");
const { NO_LIMIT_MS } = require("./settings.js");
const { unwatchSignal, watchSignal } = require("./signals.js");

const CONNECT_ERRORS = ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN", "UND_ERR_CONNECT_TIMEOUT"];
const CALLER_ERRORS = ["ERR_INVALID_URL", "UND_ERR_INVALID_ARG", "UND_ERR_NOT_SUPPORTED"];
// An attempt that the caller ends has failed if the provider had this part of its signed time.
const FAIR_PART = 0.8;
// The caller's timer starts a little before the attempt.
const HEAD_START_MS = 5;

/**
 * @typedef {object} Outcome
 * @property {number} status
 * @property {Response} [response]
 * @property {Error} [error]
 * @property {boolean} [wasNotHandled] whether the provider surely did nothing, so that any request can be repeated
 * @property {RedirectChain} [redirects]
 * @property {import("./graphql-answers.js").GraphqlOutcome} [graphql] what the body of a GraphQL answer says
 * @property {boolean} [isBuffered] whether a body that was to be streamed has been read to its end
 */

let openAttempts = 0;

/** The time limits of one attempt. They start anew once it has left the queue for a connection. */
class AttemptTimer {
  #contract;
  #deadline;
  #isStreamed;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;
  #hasHeaders = false;
  #isStopped = false;
  /** @type {((reason: Error) => void) | undefined} */
  #abandon;
  /** Undefined if no time is signed. */
  controller;
  startedAt = 0;
  isQueued = false;
  hasExpired = false;
  /** @type {RedirectChain | undefined} */
  redirects;

  /** @param {Contract} contract @param {number} deadline @param {boolean | undefined} isStreamed */
  constructor(contract, deadline, isStreamed) {
    this.#contract = contract;
    this.#deadline = deadline;
    this.#isStreamed = isStreamed;
    this.controller = this.#getSignedMs() < NO_LIMIT_MS ? new AbortController() : undefined;
    this.#start();
  }

  enterQueue() {
    if (this.redirects?.count) return; // the request has been sent by now
    this.isQueued = true;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#expire(), this.#deadline - performance.now());
  }

  leaveQueue() {
    if (!this.isQueued || this.#isStopped || this.controller?.signal.aborted) return;
    this.isQueued = false;
    clearTimeout(this.#timer);
    this.#start();
  }

  /** A sender with retries of its own may wait without looking at its signal. @param {Promise<Response>} sending */
  limit(sending) {
    if (!this.controller) return sending;
    return new Promise((resolve, reject) => {
      this.#abandon = reject;
      sending.then(resolve, reject);
    });
  }

  receiveHeaders() {
    this.#hasHeaders = true;
  }

  /** If no time is signed, the client's own timeout is the provider's time. @param {boolean} hasTimedOut */
  hasHadFairTime(hasTimedOut) {
    const signedMs = this.#getSignedMs();
    if (signedMs === NO_LIMIT_MS) return hasTimedOut;
    return performance.now() - this.startedAt + HEAD_START_MS >= signedMs * FAIR_PART;
  }

  /** A streamed body stays limited, but doesn't keep the process running. */
  stop() {
    const hasTotal = this.#contract.timeouts.totalMs < NO_LIMIT_MS;
    if (this.#isStreamed && this.#hasHeaders && hasTotal) this.#timer?.unref();
    else clearTimeout(this.#timer);
    this.#isStopped = true;
  }

  /** Otherwise, the timer would keep each streamed call in memory for its total time. @param {any} body */
  releaseAfter(body) {
    if (!this.controller) return;
    const release = () => clearTimeout(this.#timer);
    if (body?.getReader) streams.finished(body).then(release, () => {});
    else body?.once?.("close", release);
  }

  #getSignedMs() {
    const { retry, timeouts } = this.#contract;
    const attemptMs = Math.min(timeouts.totalMs, retry.attemptTimeoutMs ?? Infinity);
    return this.#hasHeaders ? attemptMs : Math.min(attemptMs, timeouts.readMs);
  }

  #start() {
    this.startedAt = performance.now();
    if (!this.controller) return;
    const { retry, timeouts } = this.#contract;
    const remainingMs = this.#deadline - this.startedAt;
    const attemptMs = Math.max(1, Math.ceil(Math.min(remainingMs, retry.attemptTimeoutMs ?? Infinity)));
    const headersMs = Math.min(attemptMs, timeouts.readMs);
    const bodyMs = (this.#isStreamed ? remainingMs : attemptMs) - headersMs;
    this.#timer = setTimeout(() => {
      if (this.#hasHeaders && bodyMs > 0) this.#timer = setTimeout(() => this.#expire(), bodyMs).unref();
      else this.#expire();
    }, headersMs);
  }

  #expire() {
    this.hasExpired = true;
    const problem = this.isQueued
      ? "no connection became free in time; the request was not sent"
      : "the provider didn't respond in time";
    const error = new TimeoutError(`${this.#contract.name}: ${problem}`);
    this.controller?.abort(error);
    // A sender that obeys its signal gets to report its own error first.
    setImmediate(() => this.#abandon?.(error));
  }
}

/**
 * Rejects only if the caller aborts or the request is invalid, neither of which is a failure of the provider.
 * @param {typeof fetch} send @param {PreparedRequest} request @param {AttemptTimer} timer @param {Contract} contract
 * @returns {Promise<Outcome>}
 */
async function attempt(send, { url, init }, timer, contract) {
  const { controller } = timer;
  const cancel = () => controller?.abort(init.signal?.reason);
  if (!init.stream) watchSignal(init.signal, cancel);
  let signal = controller?.signal ?? init.signal;
  if (controller && init.stream && init.signal) signal = AbortSignal.any([controller.signal, init.signal]);
  const redirects = new RedirectChain(send);
  timer.redirects = redirects;
  const hasRivals = openAttempts++ > 0;
  try {
    const dispatcher = watchDispatcher(init.dispatcher, timer, hasRivals);
    const agent = init.selectAgent?.(url) ?? init.agent;
    const sending = watchAgent(agent, timer, () => redirects.fetch(url, { ...init, signal, dispatcher }));
    const response = await timer.limit(sending);
    timer.receiveHeaders();
    const { status } = response;
    const wasRedirected = response.redirected || redirects.count > 0;
    /** @type {Outcome} */
    const outcome = { status, response, redirects, wasNotHandled: status === 429 && !wasRedirected };
    if (init.stream) timer.releaseAfter(response.body);
    const readsAnswer = shouldRead(contract, response);
    if (init.stream) return readsAnswer ? Object.assign(outcome, await readAhead(response, contract)) : outcome;
    // An adapter that the program has chosen reads the body itself.
    const bytes = await response.arrayBuffer?.();
    const body = bytes?.byteLength ? bytes : response.axiosResponse?.data;
    if (readsAnswer) outcome.graphql = judgeAnswer(body, contract);
    return outcome;
  } catch (error) {
    init.signal?.throwIfAborted();
    if (signal?.aborted) return { status: 0, error: signal.reason };
    if (isError(error) && isRedirectError(error)) return { status: 0, error };
    if (!isNetworkError(error)) throw error;
    const isFirstRequest = !redirects.count && !init.hidesRedirects;
    return { status: 0, error, wasNotHandled: CONNECT_ERRORS.includes(readCode(error)) && isFirstRequest };
  } finally {
    openAttempts--;
    timer.stop();
    unwatchSignal(init.signal, cancel);
  }
}

/**
 * fetch gives a network error a cause. node-fetch gives it the type "system", and node:http a code such as ECONNRESET.
 * @param {unknown} error @returns {error is Error}
 */
function isNetworkError(error) {
  if (!isError(error)) return false;
  const code = readCode(error);
  if (CALLER_ERRORS.includes(code)) return false;
  if (error.cause || ("type" in error && error.type === "system")) return true;
  return /^E(?!RR_)[A-Z_]+$/.test(code);
}

/** @param {Error} error */
function readCode(error) {
  const { code } = /** @type {NodeJS.ErrnoException} */ (error.cause || error);
  return String(code ?? "");
}

exports.AttemptTimer = AttemptTimer;
exports.attempt = attempt;
