"use strict";

/** Sends the last reports of a process that exits without closing its registries, as by `process.exit()`. */
const { Worker } = require("./builtins.js").workerThreads;

/** @typedef {{ url: string, init: RequestInit }} LastRequest */
/** @typedef {{ request: LastRequest, warn: (message: string) => void }} LastReport */

const LAST_REPORT_MS = 2_000;
const [PENDING, TAKEN, FAILED] = [0, 1, 2];
// The main thread does no more I/O at exit. The code is text, so that it survives bundlers.
const SENDER = `
  const { requests, states } = require("node:worker_threads").workerData;
  requests.forEach(async ({ url, init }, index) => {
    const response = await fetch(url, init).catch(() => undefined);
    Atomics.store(states, index, response?.ok ? ${TAKEN} : ${FAILED});
    Atomics.notify(states, index);
  });
`;
/** @type {Set<() => LastReport | undefined>} */
const builders = new Set();

/** Sends this report at exit. Returns a function that cancels that. @param {() => LastReport | undefined} build */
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
    const reports = [...builders].flatMap((build) => build() ?? []);
    if (!reports.length) return;
    const requests = reports.map((report) => report.request);
    const states = new Int32Array(new SharedArrayBuffer(4 * reports.length));
    const env = { ...process.env, NODE_OPTIONS: "" }; // the program's preloaded modules must not run again
    new Worker(SENDER, { eval: true, execArgv: [], env, workerData: { requests, states } });
    const deadline = performance.now() + LAST_REPORT_MS;
    for (const [index, { warn }] of reports.entries()) {
      Atomics.wait(states, index, PENDING, deadline - performance.now());
      const state = Atomics.load(states, index);
      if (state === PENDING) warn("the last report took too long, so the latest calls may not be counted");
      if (state === FAILED) warn("the last report failed, so the latest calls are not counted");
    }
  } catch {
    // Where threads are forbidden, an error here would change the program's exit code.
  }
}

exports.LAST_REPORT_MS = LAST_REPORT_MS;
exports.sendAtExit = sendAtExit;
