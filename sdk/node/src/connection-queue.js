"use strict";

/** Notices when a request waits for one of the client's own connections, which isn't the provider's time. */
const { AsyncLocalStorage } = require("./builtins.js").asyncHooks;

/** @typedef {{ enterQueue(): void, leaveQueue(): void }} Listener */

/** @type {import("node:async_hooks").AsyncLocalStorage<Listener>} */
const currentListener = new AsyncLocalStorage();
const watchedAgents = new WeakSet();

/**
 * Returns undici's dispatcher for one attempt.
 * @param {any} dispatcher @param {Listener} listener @param {boolean} hasRivals whether other attempts are open
 */
function watchDispatcher(dispatcher, listener, hasRivals) {
  if (!hasRivals || typeof dispatcher?.dispatch !== "function") return dispatcher;
  /** @param {unknown} options @param {any} handler */
  const dispatch = (options, handler) => {
    const name = handler.onRequestStart ? "onRequestStart" : "onConnect";
    const onStart = handler[name];
    let hasStarted = false;
    handler[name] = function (/** @type {unknown[]} */ ...details) {
      hasStarted = true;
      listener.leaveQueue();
      return onStart.apply(this, details);
    };
    const hasRoom = dispatcher.dispatch(options, handler);
    if (!hasRoom && !hasStarted) listener.enterQueue();
    return hasRoom;
  };
  return Object.create(dispatcher, { dispatch: { value: dispatch } });
}

/**
 * Runs `send` with an agent of node:http. Only one with a limit has a queue, and only then is it watched.
 * @template T @param {any} agent @param {Listener} listener @param {() => T} send
 */
function watchAgent(agent, listener, send) {
  if (!agent?.requests || !(agent.maxSockets < Infinity || agent.maxTotalSockets < Infinity)) return send();
  if (!watchedAgents.has(agent)) {
    watchedAgents.add(agent);
    const { addRequest } = agent;
    agent.addRequest = (/** @type {any} */ request, /** @type {unknown[]} */ ...details) => {
      addRequest.call(agent, request, ...details);
      const requestListener = currentListener.getStore();
      if (!requestListener || !Object.values(agent.requests).some((queue) => queue.at(-1) === request)) return;
      requestListener.enterQueue();
      request.once("socket", () => requestListener.leaveQueue());
    };
  }
  return currentListener.run(listener, send);
}

exports.watchDispatcher = watchDispatcher;
exports.watchAgent = watchAgent;
