"use strict";

/** Sends the last reports of a process that exits without closing its registries, as by `process.exit()`. */
const { Worker } = require("./builtins.js").workerThreads;

/** @typedef {{ url: string, init: RequestInit }} LastRequest */

const LAST_REPORT_MS = 2_000;
// The main thread does no more I/O at exit. The code is text, so that it survives bundlers.
const SENDER = `
  const { requests, done } = require("node:worker_threads").workerData;
  Promise.allSettled(requests.map(({ url, init }) => fetch(url, init))).then(() => {
    Atomics.store(done, 0, 1);
    Atomics.notify(done, 0);
  });
`;
/** @type {Set<() => LastRequest | undefined>} */
const builders = new Set();

/** Sends this request at exit. Returns a function that cancels that. @param {() => LastRequest | undefined} build */
function sendAtExit(build) {
  if (!builders.size) process.on("exit", sendAll);
  builders.add(build);
  return () => {
    builders.delete(build);
    if (!builders.size) process.off("exit", sendAll);
  };
}

function sendAll() {
  try {
    const requests = [...builders].flatMap((build) => build() ?? []);
    if (!requests.length) return;
    const done = new Int32Array(new SharedArrayBuffer(4));
    const env = { ...process.env, NODE_OPTIONS: "" }; // the program's preloaded modules must not run again
    new Worker(SENDER, { eval: true, execArgv: [], env, workerData: { requests, done } });
    Atomics.wait(done, 0, 0, LAST_REPORT_MS);
  } catch {
    // Where threads are forbidden, an error here would change the program's exit code.
  }
}

exports.LAST_REPORT_MS = LAST_REPORT_MS;
exports.sendAtExit = sendAtExit;
