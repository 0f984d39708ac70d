"use strict";

/** Reuses AbortControllers, whose signals are slow to create in Node.js 20. */
const { getEventListeners } = require("./builtins.js").events;

// A signal remembers each AbortSignal.any that it was part of.
const MAX_USES = 256;
const MAX_IDLE = 64;

/** @typedef {{ controller: AbortController, uses: number }} Loan */

/** @type {Loan[]} */
const idle = [];

/** @returns {Loan} */
function borrowController() {
  return idle.pop() ?? { controller: new AbortController(), uses: 0 };
}

/** Only for a request whose body was read completely, because it can't be aborted afterwards. @param {Loan} loan */
function returnController(loan) {
  const { signal } = loan.controller;
  if (++loan.uses >= MAX_USES || signal.aborted || idle.length >= MAX_IDLE) return;
  // fetch leaves its listener on the signal until the request is garbage collected.
  for (const listener of getEventListeners(signal, "abort"))
    signal.removeEventListener("abort", /** @type {() => void} */ (listener));
  idle.push(loan);
}

exports.borrowController = borrowController;
exports.returnController = returnController;
