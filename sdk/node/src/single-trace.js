"use strict";

/**
 * An instrumentation of fetch adds its traceparent beside that of the call, and a provider accepts neither. Whether it
 * does so only shows in undici's request, so the call's own header is removed there.
 */
const { channel } = require("./builtins.js").diagnosticsChannel;

const TRACE_HEADERS = ["traceparent", "tracestate"];
const newRequests = channel("undici:request:create");
/** @type {Map<string, number>} the number of open calls with each traceparent */
const openCalls = new Map();

/** Returns what to call when the call has ended, if anything. @param {string | undefined} traceparent */
function keepSingleTrace(traceparent) {
  if (!traceparent || !newRequests.hasSubscribers) return undefined;
  // Subscribers are called in order, and this one must be the last.
  newRequests.unsubscribe(removeEarlierTrace);
  newRequests.subscribe(removeEarlierTrace);
  openCalls.set(traceparent, (openCalls.get(traceparent) ?? 0) + 1);
  return () => {
    const count = openCalls.get(traceparent) ?? 0;
    if (count > 1) openCalls.set(traceparent, count - 1);
    else openCalls.delete(traceparent);
  };
}

/** @param {any} message */
function removeEarlierTrace({ request }) {
  const headers = readHeaders(request.headers);
  const names = headers.map(([name]) => name.toLowerCase());
  const first = names.indexOf("traceparent");
  const last = names.lastIndexOf("traceparent");
  if (first === last || !openCalls.has(headers[first][1])) return;
  const remaining = headers.filter((_, index) => index >= last || !TRACE_HEADERS.includes(names[index]));
  if (Array.isArray(request.headers)) request.headers = remaining.flat();
  else request.headers = remaining.map(([name, value]) => `${name}: ${value}\r\n`).join("");
}

/** undici 5 keeps headers as text, and later versions as a flat list. @param {string | string[]} headers */
function readHeaders(headers) {
  if (!Array.isArray(headers)) return [...String(headers).matchAll(/(.*?): (.*)\r\n/g)].map((match) => match.slice(1));
  return Array.from({ length: headers.length / 2 }, (_, index) => headers.slice(2 * index, 2 * index + 2));
}

exports.keepSingleTrace = keepSingleTrace;
