/** Run by Jest with its default settings, where modules are CommonJS and errors come from another realm. */
const { once } = require("node:events");
const { createServer } = require("node:http");
const { OfflineRegistry } = require("..");

test("a reset connection is retried", async () => {
  let count = 0;
  const server = createServer((request, response) => (count++ ? response.end("paid") : request.socket.destroy()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const endpoint = `http://127.0.0.1:${server.address().port}`;
  const retry = { max_retries: 1, delays_ms: [0], retry_on_network_errors: true };
  const registry = new OfflineRegistry({ orders: { contracts: { api: { endpoint, retry } } } });
  try {
    const response = await (await registry.integration("orders")).http("api")("a");
    expect([await response.text(), response.verdict.attempts]).toEqual(["paid", 2]);
  } finally {
    server.close().closeAllConnections();
  }
});

test("fake timers advance the delay of a retry", async () => {
  const retry = { max_retries: 1, delays_ms: [30_000], jitter: "none", retry_on_statuses: [500] };
  const registry = new OfflineRegistry({ orders: { contracts: { api: { endpoint: "http://api.invalid", retry } } } });
  const statuses = [500, 204];
  const fetch = async () => new Response(null, { status: statuses.shift() });
  const client = (await registry.integration("orders")).http("api", { fetch });
  jest.useFakeTimers();
  try {
    const call = client("a");
    await jest.advanceTimersByTimeAsync(29_999);
    expect(statuses).toEqual([204]);
    await jest.advanceTimersByTimeAsync(1);
    expect((await call).status).toBe(204);
  } finally {
    jest.useRealTimers();
  }
});
