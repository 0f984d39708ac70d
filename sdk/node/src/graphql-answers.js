"use strict";

/** Tells from the beginning of an answer with status 200 whether it has errors and no data. */
/** @import { Contract } from "./api.js" */
const { finished } = require("./builtins.js").stream;
const { isAnyArrayBuffer } = require("./builtins.js").utilTypes;
const { bufferResponse, replaceBody } = require("./response.js");

const MAX_ANSWER_BYTES = 1_048_576;
const START_BYTES = 128;
const ENDLESS_TYPE = /event-stream|multipart|ndjson|jsonl|json-seq/i;
const HAS_DATA_OR_IS_NO_JSON = /^[\s[]*(?:\{\s*"data"\s*:\s*\{\s*"(?!__)\w+"\s*:\s*[^\sn]|[^\s[{])/;
// The client then sends the whole query. As a failure, this would end each trial of a half-open breaker.
const UNKNOWN_HASH = /persisted_?query_?not_?(?:found|supported)/i;
// What REST answers with 404 or 422. Only whole values count, because "getaddrinfo ENOTFOUND" tells of an outage.
const CALLERS_FAULT = /^(?:not.?found|bad.?user.?input|validation)$/i;

/** @param {Contract} contract @param {Response} response */
function shouldRead(contract, response) {
  if (!contract.graphqlOperations || response.status !== 200) return false;
  const { headers } = response;
  return !ENDLESS_TYPE.test(headers.get("content-type") ?? "") && headers.get("content-length") !== "0";
}

/** The bytes that have arrived. */
class Answer {
  /** @type {Uint8Array[]} */
  chunks = [];
  size = 0;
  #start = "";

  /** @param {Uint8Array} chunk */
  add(chunk) {
    if (this.size < START_BYTES) this.#start += Buffer.from(chunk.subarray(0, START_BYTES)).toString();
    this.chunks.push(chunk);
    this.size += chunk.length;
    return this;
  }

  get needsMore() {
    return this.size <= MAX_ANSWER_BYTES && !HAS_DATA_OR_IS_NO_JSON.test(this.#start);
  }

  /** @param {Contract} contract */
  hasOnlyErrors(contract) {
    return this.needsMore && hasOnlyErrors(Buffer.concat(this.chunks).toString(), contract);
  }
}

/**
 * @param {any} body a whole one: bytes, text, or what an adapter of axios has parsed
 * @param {Contract} contract @returns {boolean}
 */
function hasOnlyErrors(body, contract) {
  if (isAnyArrayBuffer(body)) body = new Uint8Array(body);
  if (body?.subarray) return new Answer().add(body).hasOnlyErrors(contract);
  const isText = typeof body === "string";
  if (isText && (body.length > MAX_ANSWER_BYTES || HAS_DATA_OR_IS_NO_JSON.test(body))) return false;
  try {
    const batch = [isText ? JSON.parse(body) : body].flat();
    return batch.length > 0 && batch.every((answer) => hasFailed(answer, contract));
  } catch {
    return false;
  }
}

/** @param {any} answer @param {Contract} contract */
function hasFailed({ data, errors }, contract) {
  if (!Array.isArray(errors) || errors.length === 0 || isCallersFault(errors[0], contract)) return false;
  if (data == null) return !UNKNOWN_HASH.test(JSON.stringify(errors[0]));
  if (!isObject(data)) return false;
  return Object.keys(data).every((name) => name === "__typename" || data[name] === null);
}

/** @param {any} error @param {Contract} contract */
function isCallersFault(error, { callerErrorCodes = [] }) {
  const candidates = [error, error?.extensions].filter(isObject).flatMap(Object.values);
  const codes = candidates.filter((code) => typeof code === "string" || Number.isInteger(code)).map(String);
  return codes.some((code) => callerErrorCodes.includes(code) || CALLERS_FAULT.test(code));
}

/** @param {unknown} json */
function isObject(json) {
  return typeof json === "object" && json !== null && !Array.isArray(json);
}

/**
 * Reads ahead in a streamed body, and returns a response that still has all of it.
 * @param {any} response @param {Contract} contract
 */
async function readAhead(response, contract) {
  const answer = new Answer();
  if (!response.body?.getReader) {
    if (response.body?.readable) await readAndUnshift(response.body, answer);
    return { response, hasOnlyErrors: answer.hasOnlyErrors(contract) };
  }
  const reader = response.body.getReader();
  const length = Number(response.headers.get("content-length"));
  let hasEnded = false;
  while (!hasEnded && (answer.needsMore || answer.size === length)) {
    const { done, value } = await reader.read();
    if (done) hasEnded = true;
    else answer.add(value);
  }
  const { chunks } = answer;
  const hasOnlyErrors = answer.hasOnlyErrors(contract);
  if (hasEnded && !response.axiosResponse) {
    return { response: bufferResponse(response, Buffer.concat(chunks)), hasOnlyErrors, isBuffered: true };
  }
  return { response: replaceBody(response, prependChunks(chunks, reader)), hasOnlyErrors };
}

/** @param {Uint8Array[]} chunks @param {ReadableStreamDefaultReader} reader */
function prependChunks(chunks, reader) {
  return new ReadableStream({
    async pull(controller) {
      const chunk = chunks.shift() ?? (await reader.read()).value;
      if (chunk) controller.enqueue(chunk);
      else controller.close();
    },
    cancel: (reason) => reader.cancel(reason),
  });
}

/** A stream of Node.js takes bytes back until it has announced its end. @param {any} stream @param {Answer} answer */
function readAndUnshift(stream, answer) {
  return new Promise((resolve, reject) => {
    const stopWatching = finished(stream, { writable: false }, (error) => (error ? reject(error) : resolve(undefined)));
    stream.on("readable", function read() {
      while (stream.readableLength) answer.add(Buffer.from(stream.read()));
      if (answer.needsMore && !stream._readableState.ended) return stream.read(0);
      stream.off("readable", read);
      stopWatching();
      stream.unshift(Buffer.concat(answer.chunks));
      // Until then, the stream wouldn't flow for a new listener.
      process.nextTick(resolve);
    });
  });
}

exports.shouldRead = shouldRead;
exports.hasOnlyErrors = hasOnlyErrors;
exports.readAhead = readAhead;
