"use strict";

/** The axios without credentials, dispatcher or fetch. Its own adapter gets the caller's config, plus what is signed. */
/** @import * as api from "./api.js" */
/** @import { Caller } from "./fetch.js" */
/** @import { Integration } from "./integration.js" */
const {
  addParameters,
  convertError,
  decodeBody,
  describeOwnTimeout,
  isFetchAdapter,
  readBody,
  readHeaders,
  readOwnTimeoutMs,
  selectAgent,
} = require("./axios.js");
const { isPipedForm, pipeToStream } = require("./bodies.js");
const { RedirectError, TimeoutError } = require("./errors.js");
const { listAddedHeaders, prepareSigned, resolve, selectSettings, withBufferedBody } = require("./request.js");
const { NO_LIMIT_MS } = require("./settings.js");
const { toNativeSignal } = require("./signals.js");

const NO_BYTES = new ArrayBuffer(0);

/** @param {any} axios @param {api.AxiosOptions} options */
function createPlainAxios(axios, { baseUrl, config }) {
  return axios.create({ baseURL: baseUrl, ...config });
}

/**
 * @param {any} axios @param {Integration} integration @param {string} name @param {Caller} makeCall
 * @param {api.AxiosOptions} options
 */
function createSignedAxios(axios, integration, name, makeCall, options) {
  const instance = createPlainAxios(axios, options);
  const liveAdapters = new WeakSet();
  /** @param {any} defaults those of the instance, or the config of a call that may have another adapter */
  const wrapAdapter = (defaults) => {
    const ownAdapter = defaults.adapter;
    if (liveAdapters.has(ownAdapter)) return defaults;
    defaults.adapter = async (/** @type {any} */ config) => {
      if (integration.starting) await integration.waitForStart(config.signal);
      return new SignedCall(axios, config, ownAdapter).run(integration.contract(name), makeCall);
    };
    liveAdapters.add(defaults.adapter);
    return defaults;
  };
  wrapAdapter(instance.defaults);
  instance.interceptors.request.use(wrapAdapter, null, { synchronous: true });
  return instance;
}

/** One call of axios with all its attempts. The caller gets what the adapter made of the last one. */
class SignedCall {
  #axios;
  #config;
  #adapter;
  #attempts = 0;
  /** @type {any} */
  #response;
  /** @type {any} */
  #error;

  /** @param {any} axios @param {any} config @param {unknown} adapter */
  constructor(axios, config, adapter) {
    this.#axios = axios;
    this.#config = config;
    this.#adapter = axios.getAdapter(adapter, config);
  }

  /** @param {api.Contract} commonSettings @param {Caller} makeCall */
  async run(commonSettings, makeCall) {
    const startedAt = performance.now();
    const config = this.#config;
    const path = String(config.url ?? "");
    const needsEndpoint = !config.baseURL && !config.socketPath && !resolve(path, undefined);
    const baseURL = needsEndpoint ? commonSettings.endpoint : config.baseURL;
    const options = { baseUrl: resolve(baseURL ?? "", undefined) };
    // NestJS cancels with a token, but the breaker and the waits only watch a signal.
    const tokenSignal = config.cancelToken?.toAbortSignal();
    const ownSignal = toNativeSignal(config.signal);
    const signal = tokenSignal && ownSignal ? AbortSignal.any([tokenSignal, ownSignal]) : (tokenSignal ?? ownSignal);
    try {
      const description = {
        method: config.method,
        body: config.data,
        addParameters: (/** @type {string} */ url) => addParameters(this.#axios, config, url),
      };
      const contract = selectSettings(path, description, commonSettings, options);
      const request = prepareSigned(path, await this.#buildInit(contract, signal), contract, options);
      request.isRelative = needsEndpoint;
      /** @param {unknown} _url @param {any} attempt */
      const send = (_url, attempt) => {
        const attemptConfig = { ...config, baseURL, data: attempt.body, signal: attempt.signal ?? undefined };
        const addedHeaders = listAddedHeaders(request);
        if (addedHeaders.length) attemptConfig.headers = config.headers.concat(Object.fromEntries(addedHeaders));
        return this.#send(attemptConfig, contract, attempt.hidesRedirects);
      };
      const { verdict } = await makeCall(contract, request, send, startedAt);
      if (verdict.isOutcomeUnknown) this.#response.isOutcomeUnknown = true;
    } catch (error) {
      config.cancelToken?.throwIfRequested();
      // The adapter takes a signed timeout for a cancellation.
      if (!this.#error || (error instanceof TimeoutError && !error.cause)) {
        throw convertError(this.#axios, config, error, this.#error?.request);
      }
    } finally {
      tokenSignal?.unsubscribe();
    }
    for (const outcome of [this.#response, this.#error, this.#error?.response]) {
      if (outcome?.config) outcome.config = config;
    }
    if (this.#error) throw this.#error;
    return this.#response;
  }

  /** @param {api.Contract} contract @param {AbortSignal | null} signal */
  #buildInit(contract, signal) {
    const config = this.#config;
    const buffersBody = contract.retry.maxRetries > 0 && typeof config.data?.pipe === "function";
    if (buffersBody && isPipedForm(config.data)) config.headers.set(config.data.getHeaders());
    const usesFetch = isFetchAdapter(this.#axios, this.#adapter, config);
    const init = {
      method: config.method,
      headers: config.headers.toJSON(),
      body: buffersBody ? pipeToStream(config.data) : config.data,
      signal,
      stream: config.responseType === "stream",
      hidesRedirects: config.maxRedirects !== 0 || usesFetch,
      ownTimeoutMs: readOwnTimeoutMs(config),
      retrySign: config["axios-retry"]?.retryCount > 0 ? "axios-retry has repeated a request" : undefined,
      selectAgent: (/** @type {string} */ url) => selectAgent(config, url),
      keepsForm: this.#adapter.adapterName !== "http" && !usesFetch,
      axiosCall: this,
    };
    return contract.retry.maxRetries > 0 ? withBufferedBody("", init, contract.timeouts.totalMs) : init;
  }

  /**
   * Sends one attempt, and returns the part of a Response that the policy reads.
   * @param {any} attemptConfig @param {api.Contract} contract @param {boolean} hidesRedirects @returns {Promise<any>}
   */
  async #send(attemptConfig, contract, hidesRedirects) {
    const { responseType, validateStatus } = this.#config;
    const isStreamed = responseType === "stream";
    // Only a stream shows when the headers arrive, which ends the read timeout.
    const readsBody = contract.timeouts.readMs < NO_LIMIT_MS && !isStreamed && this.#adapter.adapterName === "http";
    if (readsBody) attemptConfig.responseType = "stream";
    let isAnswered = false;
    attemptConfig.validateStatus = (/** @type {number} */ status) => {
      isAnswered = true;
      return !validateStatus || validateStatus(status);
    };
    this.#error = undefined;
    const attempt = ++this.#attempts;
    try {
      const response = await this.#adapter(attemptConfig);
      // An adapter that ignores its signal may answer when the next attempt is under way.
      if (attempt < this.#attempts) return undefined;
      this.#response = response;
    } catch (/** @type {any} */ error) {
      if (attempt < this.#attempts) return undefined;
      if (!isAnswered || !error.response) throw this.#fail(error);
      this.#error = error;
      this.#response = error.response;
    }
    const { status, headers, data, request } = this.#response;
    return {
      status,
      headers: readHeaders(this.#axios.AxiosHeaders.from(headers)),
      redirected: hidesRedirects && request?._redirectable?._redirectCount !== 0,
      axiosResponse: this.#response,
      body: data,
      arrayBuffer: () => (readsBody ? this.#readBody() : NO_BYTES),
    };
  }

  async #readBody() {
    const config = this.#config;
    const { data, request } = this.#response;
    // axios stops watching its own timeout once it has handed over a stream.
    if (config.timeout > 0) {
      request.once("timeout", () => {
        data.destroy(convertError(this.#axios, config, new TimeoutError(describeOwnTimeout(config)), request));
        request.destroy();
      });
    }
    try {
      this.#response.data = decodeBody(await readBody(this.#axios, config, this.#response), config);
      return NO_BYTES;
    } catch (error) {
      throw this.#fail(error);
    }
  }

  /** Keeps the adapter's error for the caller, and returns one that tells the policy its kind. @param {any} cause */
  #fail(cause) {
    this.#error = cause;
    const code = String(cause?.code);
    if (code.startsWith("ERR_FR_")) return new RedirectError(cause.message, { cause });
    if (code === "ECONNABORTED" || code === "ETIMEDOUT") return new TimeoutError(cause.message, { cause });
    if (code === "ERR_BAD_RESPONSE" && cause.response) return new Error("the body broke off", { cause });
    return cause;
  }
}

exports.createPlainAxios = createPlainAxios;
exports.createSignedAxios = createSignedAxios;
