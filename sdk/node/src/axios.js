"use strict";

/** An instance of axios whose own adapter sends each attempt of a call. */
/** @import * as api from "./api.js" */
const { PassThrough, Readable } = require("node:stream");
const { RedirectError, TimeoutError } = require("./errors.js");

const OLDEST_MINOR_VERSION = 12;
const CONNECTION_OPTIONS = ["httpAgent", "httpsAgent", "proxy", "socketPath", "transport"];

/**
 * @param {any} axios @param {(options: api.HttpOptions) => api.LiveFetch} createLiveFetch
 * @param {api.HttpOptions} options
 */
function createAxios(axios, createLiveFetch, options) {
  const [major, minor] = String(axios.VERSION).split(".").map(Number);
  if (!(major > 1 || (major === 1 && minor >= OLDEST_MINOR_VERSION))) {
    throw new TypeError(`axios ${axios.VERSION} would bypass the live settings; use 1.${OLDEST_MINOR_VERSION} or later`);
  }
  const liveFetch = createLiveFetch({ ...options, fetch: (url, init) => init.axiosCall.send(url, init) });
  // Without a Request class, axios passes its options to the fetch as they are.
  const env = { fetch: options.fetch ?? ((/** @type {string} */ url, init = {}) => fetch(url, init)), Request: null };
  /** @param {any} config */
  const adapter = (config) => new AxiosCall(axios, config, needsFetch(config) && env).run(liveFetch, instance);
  /** Only a fetch can use a dispatcher. @param {any} config */
  const needsFetch = (config) => Boolean(options.fetch || options.dispatcher || config.fetchOptions?.dispatcher);
  const instance = axios.create({ adapter });
  instance.interceptors.request.use((/** @type {any} */ config) => {
    if (config.adapter !== adapter) throw new TypeError("another adapter would bypass the live settings");
    const ignoredOption = needsFetch(config) && CONNECTION_OPTIONS.find((name) => config[name]);
    if (ignoredOption) throw new TypeError(`${ignoredOption} has no effect together with a dispatcher or a fetch`);
    return config;
  });
  return instance;
}

/** One call of axios with all its attempts. */
class AxiosCall {
  #axios;
  #config;
  #fetchEnv;
  /** @type {any} the answer to the last attempt, whose data is a stream */
  #response;

  /** @param {any} axios @param {any} config @param {object | false} fetchEnv false for axios's HTTP adapter */
  constructor(axios, config, fetchEnv) {
    this.#axios = axios;
    this.#config = config;
    this.#fetchEnv = fetchEnv;
  }

  /** @param {api.LiveFetch} liveFetch @param {any} instance */
  async run(liveFetch, instance) {
    const config = this.#config;
    const controller = new AbortController();
    const cancel = () => controller.abort();
    const expire = () =>
      controller.abort(new TimeoutError(config.timeoutErrorMessage || `timeout of ${config.timeout}ms exceeded`));
    const timer = config.timeout > 0 ? setTimeout(expire, config.timeout) : undefined;
    config.cancelToken?.subscribe(cancel);
    try {
      const url = instance.getUri(this.#fetchEnv ? config : { ...config, params: null });
      const signal = config.signal ? AbortSignal.any([config.signal, controller.signal]) : controller.signal;
      return await this.#settle(await liveFetch(url, this.#buildInit(signal)));
    } catch (error) {
      throw this.#convertError(error);
    } finally {
      clearTimeout(timer);
      if (config.responseType !== "stream") config.cancelToken?.unsubscribe(cancel);
    }
  }

  /** @param {AbortSignal} signal @returns {any} */
  #buildInit(signal) {
    const config = this.#config;
    if (this.#fetchEnv && config.auth) {
      // As a header, the login is left out after a redirect to another origin.
      const login = Buffer.from(`${config.auth.username ?? ""}:${config.auth.password ?? ""}`);
      config.headers.set("Authorization", `Basic ${login.toString("base64")}`);
    }
    let body = config.data;
    if (typeof body?.getHeaders === "function" && typeof body.getBoundary === "function") {
      config.headers.set(body.getHeaders());
    }
    if (typeof body?.pipe === "function") {
      // The forms of the package form-data are streams that can only be piped.
      const bytes = new PassThrough();
      body.on("error", (/** @type {Error} */ error) => bytes.destroy(error));
      body.pipe(bytes);
      body = bytes;
    }
    return {
      method: config.method,
      headers: config.headers.toJSON(),
      body,
      signal,
      dispatcher: config.fetchOptions?.dispatcher,
      redirect: config.maxRedirects === 0 ? "manual" : "follow",
      stream: config.responseType === "stream",
      senderFollowsRedirects: !this.#fetchEnv,
      axiosCall: this,
    };
  }

  /** Sends one attempt. The body is asked for as a stream, since the headers have a time limit of their own. */
  async send(/** @type {string} */ url, /** @type {any} */ init) {
    const attemptConfig = {
      ...this.#config,
      url,
      baseURL: undefined,
      method: init.method,
      headers: this.#buildHeaders(init.headers),
      data: init.body,
      signal: init.signal,
      cancelToken: undefined,
      timeout: 0,
      responseType: "stream",
      validateStatus: null,
      ...(this.#fetchEnv ? this.#buildFetchOptions(init) : this.#buildHttpOptions(init)),
    };
    const adapter = this.#axios.getAdapter(this.#fetchEnv ? "fetch" : "http", attemptConfig);
    const response = await adapter(attemptConfig).catch((/** @type {any} */ error) => {
      throw error.code?.startsWith("ERR_FR_") ? new RedirectError(error.message, { cause: error }) : error;
    });
    if (typeof response.data?.pipe !== "function") response.data = Readable.from(response.data ?? []);
    this.#response = response;
    return {
      status: response.status,
      headers: new Headers(response.headers.toJSON(true)),
      body: response.data,
      arrayBuffer: () => this.#readBody(),
    };
  }

  /** @param {any} init */
  #buildHttpOptions(init) {
    /** @param {any} request @param {unknown[]} details */
    const beforeRedirect = (request, ...details) => {
      init.onRedirect(request.href, request.headers);
      this.#config.beforeRedirect?.(request, ...details);
    };
    return { beforeRedirect };
  }

  /** @param {any} init */
  #buildFetchOptions({ dispatcher }) {
    const fetchOptions = { ...this.#config.fetchOptions, dispatcher, redirect: "manual" };
    return { env: this.#fetchEnv, params: undefined, auth: undefined, fetchOptions };
  }

  /** Keeps the caller's spelling of names, and headers that are switched off. @param {Record<string, string>} wanted */
  #buildHeaders(wanted) {
    const headers = new this.#axios.AxiosHeaders(this.#config.headers);
    for (const name of Object.keys(headers.toJSON())) {
      if (!(name.toLowerCase() in wanted)) headers.delete(name);
    }
    for (const [name, value] of Object.entries(wanted)) {
      if (String(headers.get(name)) !== value) headers.set(name, value, true);
    }
    return headers;
  }

  async #readBody() {
    const { AxiosError } = this.#axios;
    const { maxContentLength } = this.#config;
    const { data, request } = this.#response;
    const chunks = [];
    let size = 0;
    try {
      for await (const chunk of data) {
        chunks.push(chunk);
        size += chunk.length;
        if (maxContentLength > -1 && size > maxContentLength) {
          const message = `maxContentLength size of ${maxContentLength} exceeded`;
          throw new AxiosError(message, AxiosError.ERR_BAD_RESPONSE, this.#config, request);
        }
      }
    } catch (/** @type {any} */ error) {
      if (this.#axios.isAxiosError(error)) throw error;
      throw AxiosError.from(error, error.code === "ECONNRESET" ? AxiosError.ERR_BAD_RESPONSE : null, null, request);
    }
    return Buffer.concat(chunks);
  }

  /** @param {Response} answer */
  async #settle(answer) {
    const { AxiosError } = this.#axios;
    const config = this.#config;
    const response = { ...this.#response, config };
    if (config.responseType !== "stream") response.data = decodeBody(Buffer.from(await answer.arrayBuffer()), config);
    if (!config.validateStatus || config.validateStatus(response.status)) return response;
    const isClientError = response.status >= 400 && response.status < 500;
    const code = isClientError ? AxiosError.ERR_BAD_REQUEST : AxiosError.ERR_BAD_RESPONSE;
    const message = `Request failed with status code ${response.status}`;
    throw new AxiosError(message, code, config, response.request, response);
  }

  /** Errors get the caller's config: that of an attempt has the credentials. @param {any} error */
  #convertError(error) {
    const { AxiosError, isAxiosError } = this.#axios;
    const config = this.#config;
    const axiosError = [error, error?.cause].find((candidate) => isAxiosError(candidate));
    if (axiosError) return Object.assign(axiosError, { config });
    const timeoutCode = config.transitional?.clarifyTimeoutError ? AxiosError.ETIMEDOUT : AxiosError.ECONNABORTED;
    return AxiosError.from(error, error instanceof TimeoutError ? timeoutCode : error?.code, config);
  }
}

/** @param {Buffer} bytes @param {any} config */
function decodeBody(bytes, { responseType, responseEncoding }) {
  if (responseType === "arraybuffer") return bytes;
  const text = bytes.toString(responseEncoding);
  return !responseEncoding || responseEncoding === "utf8" ? text.replace(/^\uFEFF/, "") : text;
}

exports.createAxios = createAxios;
