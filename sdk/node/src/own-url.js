"use strict";

/**
 * Notices that the calls of a contract don't take their URL from the settings, and whether they reach the signed one.
 * Only the origin is reported, because a login, a path or a query can hold a key.
 */
class OwnUrl {
  hasOwnBase = false;
  #hasRelativeCalls = false;
  /** @type {string | undefined} */
  #url;

  /** A client that follows may also call whole URLs, such as a link to the next page. */
  get #followsSettings() {
    return this.#hasRelativeCalls && !this.hasOwnBase;
  }

  /**
   * A call to the signed URL outweighs later ones to other URLs.
   * @param {{ url: string, isRelative: boolean }} request @param {string | undefined} endpoint
   */
  noteCall({ url, isRelative }, endpoint) {
    this.#hasRelativeCalls ||= isRelative;
    if (!this.#followsSettings && !(endpoint && this.#url?.startsWith(endpoint))) this.#url = url;
  }

  /** @param {string | undefined} endpoint */
  report(endpoint) {
    if (this.#url === undefined || this.#followsSettings) return undefined;
    const own = URL.parse(this.#url);
    const signed = URL.parse(endpoint ?? "");
    if (!own || !signed) return { origin: own?.origin ?? null, differs: false };
    const isBelow = own.origin === signed.origin && addSlash(own.pathname).startsWith(addSlash(signed.pathname));
    return { origin: own.origin, differs: !isBelow };
  }
}

/** @param {string} path */
function addSlash(path) {
  return path.endsWith("/") ? path : `${path}/`;
}

exports.OwnUrl = OwnUrl;
