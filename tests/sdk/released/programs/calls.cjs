/** calls.cjs SETTINGS [as-0.3.0]: prints what each call returns, or what handlers know its error by. */
const { Readable } = require("node:stream");
const axios = require("axios");
const { OfflineRegistry } = require(process.env.SDK);

const SETTINGS = JSON.parse(process.argv[2]);
const AXIOS_OPTIONS = process.argv.includes("as-0.3.0") ? { adapter: "fetch" } : {};
const ANSWERS = ["flaky", "failing", "missing", "moved", "zipped", "dropped", "garbled", "cut"];
const PATHS = ["payments", "/health", "/v1/payments", "a%2Fb", "a b", "é"];
const BODIES = {
  text: () => "Zoë",
  bytes: () => new Uint8Array([97, 98]),
  "a Buffer": () => Buffer.from("abc"),
  "a Blob": () => new Blob(["abc"]),
  "a form": () => new URLSearchParams({ name: "Zoë" }),
  "a web stream": () => new Blob(["abc"]).stream(),
  "a stream": () => Readable.from([Buffer.from("a"), Buffer.from("bc")]),
};

const CLIENTS = {
  async fetch(integration, path, { contract, credentials, timeout, ...init }) {
    const signal = timeout && AbortSignal.timeout(timeout);
    const response = await integration.http(contract, { credentials })(path, { ...init, signal, duplex: "half" });
    return [response.status, await response.text(), response.verdict];
  },
  async axios(integration, url, { contract, credentials, body, ...config }) {
    const client = integration.axios(axios, contract, { ...AXIOS_OPTIONS, credentials });
    const response = await client.request({ url, data: body, ...config });
    if (config.responseType) return response.data.constructor.name;
    return [response.status, response.data];
  },
};

async function printOutcome(library, name, path, { times = 1, ...options } = {}) {
  const outcome = { case: `${library}: ${name}` };
  const integration = await new OfflineRegistry({ shop: SETTINGS }).integration("shop");
  const url = `${path}?${Buffer.from(outcome.case).toString("hex")}`;
  try {
    let answer;
    for (let count = 0; count < times; count++) {
      answer = await CLIENTS[library](integration, url, { contract: "usual", ...options });
    }
    outcome.returns = answer;
  } catch (error) {
    const signs = { name: error.name, code: error.code, cause: error.cause?.name, status: error.response?.status };
    const presentSigns = Object.entries(signs).filter(([, sign]) => sign);
    outcome.raises = presentSigns.map((pair) => pair.join(" "));
  }
  console.log(JSON.stringify(outcome));
}

async function tryCommonCases(tryCall) {
  for (const path of ANSWERS) await tryCall(path, path);
  for (const path of PATHS) await tryCall(`the path ${path}`, path);
  for (const [name, buildBody] of Object.entries(BODIES)) {
    await tryCall(`upload of ${name}`, "flaky", { method: "POST", body: buildBody() });
  }
  await tryCall("credentials", "flaky", { credentials: () => "secret" });
  for (const path of ["slow", "paused"]) {
    await tryCall(`${path}, signed timeout`, path, { contract: "hasty" });
    await tryCall(`${path}, own timeout`, path, { contract: "once", timeout: 300 });
  }
  for (const contract of ["open", "limited", "waiting", "unreachable", "unknown"]) {
    await tryCall(`the contract is ${contract}`, "payments", { contract, times: 2 });
  }
}

async function main() {
  for (const name of Object.keys(process.env)) {
    if (/_proxy$/i.test(name)) delete process.env[name];
  }
  for (const library of Object.keys(CLIENTS)) await tryCommonCases(printOutcome.bind(null, library));
  for (const responseType of ["stream", "arraybuffer", "blob", "text"]) {
    await printOutcome("axios", `as ${responseType}`, "payments", { responseType });
  }
  process.env.HTTP_PROXY = new URL(SETTINGS.contracts.usual.endpoint).origin;
  await printOutcome("axios", "HTTP_PROXY", "payments");
  process.exit();
}

main();
