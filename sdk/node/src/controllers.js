/** Reuses AbortControllers, whose signals are slow to create in Node.js 20. */

// fetch leaves a listener on the signal, and Node.js warns about more than ten.
const MAX_USES = 8;
const MAX_IDLE = 64;

/** @typedef {{ controller: AbortController, uses: number }} Loan */

/** @type {Loan[]} */
const idle = [];

/** @returns {Loan} */
export function borrowController() {
  return idle.pop() ?? { controller: new AbortController(), uses: 0 };
}

/** Only for a request whose body was read completely, because a later abort reaches it too. @param {Loan} loan */
export function returnController(loan) {
  if (++loan.uses < MAX_USES && !loan.controller.signal.aborted && idle.length < MAX_IDLE) idle.push(loan);
}
