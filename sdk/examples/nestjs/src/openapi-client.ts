import type { LiveFetch } from "integration-registry-sdk";
import createClient from "openapi-fetch";

/** Returns a client of openapi-fetch that follows the endpoint in the live settings. */
export function createLiveClient<Paths extends {}>(liveFetch: LiveFetch) {
  const baseUrl = "http://live-endpoint.invalid";
  return createClient<Paths>({
    baseUrl,
    fetch: ({ url, method, headers, body, signal, redirect }) =>
      liveFetch(url.replace(`${baseUrl}/`, ""), { method, headers, body, signal, redirect }),
  });
}
