"use strict";

/** @import { TokenSource } from "./api.js" */
/** @import { TokenPause } from "./token-pause.js" */
const { createHash } = require("./builtins.js").crypto;
const { readFileSync } = require("./builtins.js").fs;
const { readFile } = require("./builtins.js").fsPromises;

/** A bearer token from text, a file or a function. It never appears in a message. */
class Token {
  #source;
  #pause;
  #value = "";
  /** @type {Promise<string> | undefined} */
  #fetching;

  /** @param {TokenSource} source @param {TokenPause} [pause] for a function that each call could ask */
  constructor(source, pause) {
    this.#source = source;
    this.#pause = pause;
    if (typeof source === "function") return;
    this.#value = clean(source && typeof source === "object" ? readFileSync(source.file, "utf8") : source);
  }

  /** The last token, or an empty string. */
  get current() {
    return this.#value;
  }

  /** Identifies the last token without revealing it. Empty until a function has returned one. */
  get fingerprint() {
    return this.#value && createHash("sha256").update(this.#value).digest("hex").slice(0, 16);
  }

  async value() {
    if (typeof this.#source === "object") {
      // The file may be missing or empty while it is replaced.
      this.#value = await readFile(this.#source.file, "utf8")
        .then(clean)
        .catch(() => this.#value);
    }
    return this.#value || this.#fetch();
  }

  /** Returns the token to use instead of a refused one, which may be the same. @param {string} refusedToken */
  async renew(refusedToken) {
    const current = await this.value();
    return current === refusedToken ? this.#fetch() : current;
  }

  /** Stops sharing a fetch that takes too long, so that the next call starts another. @param {Error} timeout */
  abandonFetch(timeout) {
    if (this.#fetching) this.#pause?.recordFailure(timeout);
    this.#fetching = undefined;
  }

  #fetch() {
    if (typeof this.#source !== "function") return this.#value;
    if (this.#fetching) return this.#fetching;
    this.#pause?.admit();
    const pendingToken = Promise.resolve()
      .then(this.#source)
      .then((token) => {
        this.#value = clean(token);
        this.#pause?.recordSuccess();
        return this.#value;
      })
      .catch((error) => {
        // One that was abandoned has been counted.
        if (this.#fetching === pendingToken) this.#pause?.recordFailure(error);
        throw error;
      })
      .finally(() => {
        if (this.#fetching === pendingToken) this.#fetching = undefined;
      });
    this.#fetching = pendingToken;
    return this.#fetching;
  }
}

/** @param {unknown} token */
function clean(token) {
  if (typeof token !== "string" || !token.trim()) throw new TypeError("the token is empty");
  if (!/^[!-~]+$/.test(token.trim())) throw new TypeError("the token contains a space or an invalid character");
  return token.trim();
}

exports.Token = Token;
