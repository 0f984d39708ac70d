"use strict";

/** Decides what the result of an attempt means under a contract. No I/O. */
/** @import { Contract, ErrorRow, TopicRetry } from "./api.js" */
/** @import { Outcome } from "./attempt.js" */
const { isRedirectError } = require("./errors.js");
const { FINAL_ACTIONS, NO_LIMIT_MS, REFRESH_ACTION, RETRY_ACTIONS } = require("./settings.js");
const { pickBetween, parseRetryAfterMs } = require("./timing.js");

// Without a total time, a provider could otherwise hold a call for days.
const PATIENCE_MS = 60_000;
// A gateway sends these when the provider didn't answer it.
const GATEWAY_STATUSES = [502, 504];

/** An exact status takes precedence over a range. @param {Contract} contract @param {Outcome} outcome */
function findErrorRow({ errors }, { status }) {
  if (status < 400) return undefined;
  return errors.find((row) => row.status === String(status)) ?? errors.find((row) => covers(row.status, status));
}

/** @param {string} pattern such as 502/503, 500-504 or 5xx @param {number} status */
function covers(pattern, status) {
  const [low, high] = pattern.split("-");
  if (high) return Number(low) <= status && status <= Number(high);
  return pattern.split("/").includes(String(status)) || pattern === `${Math.floor(status / 100)}xx`;
}

/** Whether the circuit breaker counts a failure. @param {Outcome} outcome @param {ErrorRow | undefined} row */
function isFailure({ response, status, graphql }, row) {
  return !response || graphql === "failure" || status >= 500 || row?.action === "fail_fast";
}

/** Whether the request may have reached the provider, whose answer didn't arrive. @param {Outcome} outcome */
function isUnanswered({ response, status, wasNotHandled }) {
  return response ? GATEWAY_STATUSES.includes(status) : !wasNotHandled;
}

/** @param {Contract} contract @param {Outcome} outcome @param {ErrorRow | undefined} row */
function isRetryable({ retry }, { response, status, error }, row) {
  if (!response) return retry.onNetworkErrors && !isRedirectError(error);
  const action = row?.action ?? "";
  if (FINAL_ACTIONS.includes(action) || action === REFRESH_ACTION) return false;
  return retry.onStatuses.includes(status) || RETRY_ACTIONS.includes(action);
}

/** @param {Contract} contract @param {Outcome} outcome @param {number} retries how many were made */
function computeDelayMs({ retry }, { response }, retries) {
  const requestedMs = response && parseRetryAfterMs(response);
  if (requestedMs !== undefined) return requestedMs * pickBetween(1, 1.1);
  return pickDelayMs(retry, retries);
}

/** @param {TopicRetry} retry a call's or a topic's @param {number} retries how many were made */
function pickDelayMs(retry, retries) {
  const maxMs = retry.delaysMs[Math.min(retries, retry.delaysMs.length - 1)];
  return retry.jitter === "none" ? maxMs : pickBetween(retry.jitter === "equal" ? maxMs / 2 : 0, maxMs);
}

/** @param {Contract} contract @param {Outcome} outcome */
function asksTooLong({ timeouts }, { response }) {
  if (!response || timeouts.totalMs !== NO_LIMIT_MS) return false;
  return (parseRetryAfterMs(response) ?? 0) > PATIENCE_MS;
}

exports.asksTooLong = asksTooLong;
exports.findErrorRow = findErrorRow;
exports.isFailure = isFailure;
exports.isRetryable = isRetryable;
exports.isUnanswered = isUnanswered;
exports.pickDelayMs = pickDelayMs;
exports.computeDelayMs = computeDelayMs;
