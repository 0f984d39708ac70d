export class NoSettingsError extends Error {
  name = "NoSettingsError";
}

export class TimeoutError extends Error {
  name = "TimeoutError";
}

/** A redirect that can't be followed. It is a TypeError, as with fetch. */
export class RedirectError extends TypeError {}

export class CircuitOpenError extends Error {
  name = "CircuitOpenError";

  /** @param {string} contract @param {number | undefined} retryInMs */
  constructor(contract, retryInMs) {
    const until = retryInMs === undefined ? "an override holds it open" : `try again in ${Math.ceil(retryInMs)} ms`;
    super(`${contract}: the circuit breaker is open; ${until}`);
    this.contract = contract;
    this.retryInMs = retryInMs;
  }
}

export class LimitReachedError extends Error {
  name = "LimitReachedError";

  /** @param {string} contract @param {string} limit @param {number} retryInMs */
  constructor(contract, limit, retryInMs) {
    super(`${contract}: the limit ${limit} is reached; try again in ${Math.ceil(retryInMs)} ms`);
    this.contract = contract;
    this.limit = limit;
    this.retryInMs = retryInMs;
  }
}

/** Returns the message of an error, with its cause: fetch itself only says "fetch failed". @param {unknown} error */
export function describe(error) {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? `${error.message}: ${error.cause.message}` : error.message;
}
