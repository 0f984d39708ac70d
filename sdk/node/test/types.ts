/** Compiled, not run: the source implements the published types, and they fit fetch and pg. */
import nodeFetch from "node-fetch";
import type { Pool, PoolClient } from "pg";
import { fetch as undiciFetch } from "undici";
import * as api from "../src/api.js";
import * as source from "../src/index.js";

source satisfies typeof api;

export async function usage(registry: api.Registry, pool: Pool) {
  const integration = await registry.integration("orders-to-payments");
  integration.http("payments-api") satisfies typeof fetch;
  for (const wrapped of [fetch, nodeFetch, undiciFetch]) integration.http("payments-api", { fetch: wrapped });
  new api.OfflineRegistry({}) satisfies api.Registry;
  await new api.ProcessedEvents(pool).processOnce("1", "workers", (client) => client.query("SELECT 1"));
  await new api.ProcessedEvents<PoolClient>(pool).processOnce("1", "workers", (client) => client.escapeLiteral(""));
}
