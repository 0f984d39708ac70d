/** Sends one request within its time limits. */
/** @import { Contract } from "./api.js" */
/** @import { PreparedRequest } from "./request.js" */
import { borrowController, returnController } from "./controllers.js";
import { TimeoutError } from "./errors.js";
import { buffered } from "./response.js";

const CONNECT_ERRORS = ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN", "UND_ERR_CONNECT_TIMEOUT"];
const CALLER_ERRORS = ["ERR_INVALID_URL", "UND_ERR_INVALID_ARG", "UND_ERR_NOT_SUPPORTED"];

/** @typedef {{ status: number, response?: Response, error?: Error, wasNotSent?: boolean }} Outcome */

/**
 * Rejects only if the caller aborts or the request is invalid, neither of which is a failure of the provider.
 * @param {typeof fetch} send @param {PreparedRequest} request @param {Contract} contract @param {number} remainingMs
 * @returns {Promise<Outcome>}
 */
export async function attempt(send, { url, init }, contract, remainingMs) {
  const attemptMs = Math.max(1, Math.ceil(Math.min(remainingMs, contract.retry.attemptTimeoutMs ?? Infinity)));
  const headersMs = Math.min(attemptMs, contract.timeouts.readMs);
  const bodyMs = (init.stream ? remainingMs : attemptMs) - headersMs;
  const loan = borrowController();
  const { controller } = loan;
  const cancel = () => controller.abort(init.signal?.reason);
  const expire = () => controller.abort(new TimeoutError(`${contract.name}: the provider didn't respond in time`));
  let hasHeaders = false;
  let timer = setTimeout(() => {
    if (hasHeaders && bodyMs > 0) timer = setTimeout(expire, bodyMs).unref();
    else expire();
  }, headersMs);
  if (!init.stream) init.signal?.addEventListener("abort", cancel);
  const signal = init.stream && init.signal ? AbortSignal.any([controller.signal, init.signal]) : controller.signal;
  try {
    const response = await send(url, { ...init, signal });
    hasHeaders = true;
    const { status } = response;
    if (init.stream || !response.body) return { status, response };
    // arrayBuffer() copies the body twice, so it's only used for bodies without a reader, such as node-fetch's.
    const reader = response.body.getReader?.();
    const chunks = [];
    if (reader) for (let read = await reader.read(); !read.done; read = await reader.read()) chunks.push(read.value);
    else chunks.push(new Uint8Array(await response.arrayBuffer()));
    returnController(loan);
    return { status, response: buffered(response, chunks.length === 1 ? chunks[0] : Buffer.concat(chunks)) };
  } catch (error) {
    init.signal?.throwIfAborted();
    if (signal.aborted) return { status: 0, error: signal.reason };
    if (!(error instanceof Error) || !error.cause) throw error;
    const { code = "" } = /** @type {NodeJS.ErrnoException} */ (error.cause);
    if (CALLER_ERRORS.includes(code)) throw error;
    // After a redirect, the connection that failed may be the second one.
    return { status: 0, error, wasNotSent: CONNECT_ERRORS.includes(code) && init.redirect !== "follow" };
  } finally {
    if (init.stream && hasHeaders) timer.unref();
    else clearTimeout(timer);
    init.signal?.removeEventListener("abort", cancel);
  }
}
