/** Measures a call to the end of a body that its caller reads. The body is neither wrapped nor read here. */
/** @import { AttemptTimer } from "./attempt.js" */
/** @import { Ending, Tally } from "./tally.js" */
const { errorMonitor } = require("./builtins.js").events;
const { Readable, finished, isErrored, isReadable } = require("./builtins.js").stream;
const { isCancellation, isClientTimeout, isTimeoutSignal } = require("./errors.js");

/** @typedef {"signed_timeout" | "own_timeout" | "broken"} Fault */

/** A call that has its headers. It keeps neither its response nor its stream from being collected. */
class OpenBody {
  #tally;
  #ending;
  #hasSucceeded;
  #startedAt;
  #headersMs;
  /** @type {WeakRef<any> | undefined} */
  #stream;
  /** @type {{ fault: Fault, ms: number } | undefined} */
  #failure;
  #hasHadReader = false;
  #wasIdle = false;
  #isCounted = false;

  /** @param {Tally} tally @param {Ending} ending by the status @param {boolean} hasSucceeded @param {number} startedAt */
  constructor(tally, ending, hasSucceeded, startedAt) {
    this.#tally = tally;
    this.#ending = ending;
    this.#hasSucceeded = hasSucceeded;
    this.#startedAt = startedAt;
    this.#headersMs = performance.now() - startedAt;
  }

  /** @param {any} stream @param {AttemptTimer | undefined} timer @param {AbortSignal | null | undefined} signal */
  watch(stream, timer, signal) {
    // A mock may return anything as a body.
    if (!stream || !(isReadable(stream) || isErrored(stream))) return this.#count(this.#headersMs);
    this.#stream = new WeakRef(stream);
    this.#tally.addBody(this);
    /** @param {unknown} [error] */
    const end = (error) => this.#end(stream, error ? findFault(stream, error, timer, signal) : undefined);
    if (isErrored(stream)) return end(new Error("the body broke off"));
    if (stream.on) {
      // A listener for "error" would hide errors that the program doesn't handle.
      stream.on(errorMonitor, end).on("end", end);
      stream.on("close", () => end(stream.errored));
      stream.on("newListener", (/** @type {string} */ event) => {
        if (event === "data" || event === "readable") this.#hasHadReader = true;
      });
      return;
    }
    finished(stream, end);
    // Afterwards, a cancelled stream looks as if it had been read. fetch also cancels that of a collected response.
    const ownCancel = stream.cancel;
    /** @param {unknown} reason */
    const cancel = (reason) => {
      if (!this.#hasBeenRead(stream)) this.#count(this.#headersMs);
      return ownCancel.call(stream, reason);
    };
    Object.defineProperty(stream, "cancel", { value: cancel, configurable: true, writable: true });
  }

  /**
   * Returns the call's age if its body is being read, or else 0. An idle body counts at its second review.
   * @param {boolean} isLast
   */
  review(isLast) {
    const stream = this.#stream?.deref();
    if (stream && this.#hasBeenRead(stream)) {
      // A process may exit before the stream has announced its end.
      if (this.#failure || !isReadable(stream)) this.#end(stream, isErrored(stream) ? "broken" : undefined);
      else if (stream.locked !== false) return performance.now() - this.#startedAt;
    }
    if (isLast || this.#wasIdle) this.#count(this.#headersMs);
    this.#wasIdle = true;
    return 0;
  }

  /** Whether the caller has begun to read. @param {any} stream */
  #hasBeenRead(stream) {
    if (!stream.on) return Readable.isDisturbed(stream);
    if (this.#hasHadReader) return true;
    // node:http itself drains the response of a request that is destroyed.
    return !stream._dumped && (stream.readableDidRead || stream.readableFlowing === true);
  }

  /** A fault only counts once the caller reads the body. @param {any} stream @param {Fault | undefined} fault */
  #end(stream, fault) {
    if (this.#isCounted) return;
    const ms = performance.now() - this.#startedAt;
    if (fault) this.#failure ??= { fault, ms };
    if (!this.#failure) this.#count(this.#hasBeenRead(stream) ? ms : this.#headersMs);
    else if (this.#hasBeenRead(stream)) this.#countFailure(this.#failure);
  }

  /** @param {{ fault: Fault, ms: number }} failure */
  #countFailure({ fault, ms }) {
    if (this.#ending !== "failed") this.#tally.countBodyFailure(fault !== "broken", this.#hasSucceeded);
    if (fault === "own_timeout") this.#tally.countOwnTimeout(ms);
    this.#ending = "failed";
    this.#count(ms);
  }

  /** @param {number} ms */
  #count(ms) {
    if (this.#isCounted) return;
    this.#isCounted = true;
    this.#tally.removeBody(this);
    this.#tally.countWholeCall(this.#ending, ms);
  }
}

/**
 * Returns nothing if the caller has closed the body.
 * @param {any} stream @param {unknown} error @param {AttemptTimer | undefined} timer
 * @param {AbortSignal | null | undefined} signal
 * @returns {Fault | undefined}
 */
function findFault(stream, error, timer, signal) {
  if (timer?.hasExpired) return "signed_timeout";
  if (isTimeoutSignal(signal) || isClientTimeout(error)) return "own_timeout";
  // Leaving a loop over a response of node:http aborts its request.
  if (signal?.aborted || stream.req?.aborted || isCancellation(error)) return undefined;
  // Node.js says this when a pipeline's destination closes. node-fetch gives a broken body that code, but not this text.
  const hasLostDestination = String(error).includes("[ERR_STREAM_PREMATURE_CLOSE]");
  return hasLostDestination ? undefined : "broken";
}

exports.OpenBody = OpenBody;
