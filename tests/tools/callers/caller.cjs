// Calls providers with OpenTelemetry's default instrumentation, and prints each call's outcome.
// Arguments: the port for metrics, a URL for fetch, and a URL for node:http.
const { metrics } = require("@opentelemetry/api");
const { PrometheusExporter } = require("@opentelemetry/exporter-prometheus");
const { HttpInstrumentation } = require("@opentelemetry/instrumentation-http");
const { UndiciInstrumentation } = require("@opentelemetry/instrumentation-undici");
const { MeterProvider } = require("@opentelemetry/sdk-metrics");

const TIMEOUT_MS = 500;
const INTERVAL_MS = 100;
const [port, fetchUrl, httpUrl] = process.argv.slice(2);

const exporter = new PrometheusExporter({ host: "127.0.0.1", port: Number(port) });
metrics.setGlobalMeterProvider(new MeterProvider({ readers: [exporter] }));
new HttpInstrumentation().enable();
new UndiciInstrumentation().enable();
const http = require("node:http");

function print(url, isGood) {
  process.stdout.write(`call ${Date.now()} ${url} ${isGood}\n`);
}

async function callWithFetch() {
  try {
    const response = await fetch(fetchUrl, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    print(fetchUrl, response.ok);
  } catch {
    print(fetchUrl, false);
  }
}

function callWithHttp() {
  const request = http.get(httpUrl, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  request.on("response", (response) => print(httpUrl, response.resume().statusCode === 200));
  request.on("error", () => print(httpUrl, false));
}

setInterval(callWithFetch, INTERVAL_MS);
setInterval(callWithHttp, INTERVAL_MS);
