"use strict";

/** Tells from the beginning of an answer with status 200 how the call has ended. */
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
// What REST answers with 403 or 401.
const REFUSALS = ["FORBIDDEN", "UNAUTHENTICATED"];
/** A batch has the first of these that any of its parts has. */
const OUTCOMES = /** @type {const} */ (["success", "refusal", "mistake", "failure"]);

/** @typedef {(typeof OUTCOMES)[number]} GraphqlOutcome */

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
  judge(contract) {
    return this.needsMore ? judgeAnswer(Buffer.concat(this.chunks).toString(), contract) : "success";
  }
}

/**
 * What can't be read is judged by its status.
 * @param {any} body a whole one: bytes, text, or what an adapter of axios has parsed
 * @param {Contract} contract @returns {GraphqlOutcome}
 */
function judgeAnswer(body, contract) {
  if (isAnyArrayBuffer(body)) body = new Uint8Array(body);
  if (body?.subarray) return new Answer().add(body).judge(contract);
  const isText = typeof body === "string";
  if (isText && (body.length > MAX_ANSWER_BYTES || HAS_DATA_OR_IS_NO_JSON.test(body))) return "success";
  try {
    const outcomes = [isText ? JSON.parse(body) : body].flat().map((answer) => judgePart(answer, contract));
    return OUTCOMES.find((outcome) => outcomes.includes(outcome)) ?? "success";
  } catch {
    return "success";
  }
}

/** @param {any} answer @param {Contract} contract @returns {GraphqlOutcome} */
function judgePart({ data, errors }, { callerErrorCodes = [] }) {
  if (!Array.isArray(errors) || errors.length === 0 || hasData(data)) return "success";
  const codes = listCodes(errors[0]);
  if (codes.some((code) => REFUSALS.includes(code))) return "refusal";
  if (codes.some((code) => callerErrorCodes.includes(code) || CALLERS_FAULT.test(code))) return "mistake";
  return data == null && UNKNOWN_HASH.test(JSON.stringify(errors[0])) ? "mistake" : "failure";
}

/** @param {any} fields */
function hasData(fields) {
  if (!isObject(fields)) return fields != null;
  return Object.keys(fields).some((name) => name !== "__typename" && fields[name] !== null);
}

/** @param {any} error */
function listCodes(error) {
  const candidates = [error, error?.extensions].filter(isObject).flatMap(Object.values);
  return candidates.filter((code) => typeof code === "string" || Number.isInteger(code)).map(String);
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
    return { response, graphql: answer.judge(contract) };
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
  const graphql = answer.judge(contract);
  if (hasEnded && !response.axiosResponse) {
    return { response: bufferResponse(response, Buffer.concat(chunks)), graphql, isBuffered: true };
  }
  return { response: replaceBody(response, prependChunks(chunks, reader)), graphql };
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
exports.judgeAnswer = judgeAnswer;
exports.readAhead = readAhead;
