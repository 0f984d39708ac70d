/** instance.cjs URL TOKEN: makes one call for each line of its input, and prints the status or the error. */
const { createInterface } = require("node:readline");
const { Registry } = require(process.env.SDK);

async function main(url, token) {
  const registry = new Registry({ url, token });
  const integration = await registry.integration("orders-to-payments", { waitMs: 60_000 });
  console.log("ready");
  for await (const _ of createInterface({ input: process.stdin })) {
    try {
      const response = await integration.http("payments-api")("payments");
      console.log(String(response.status));
    } catch (error) {
      console.log(error.message);
    }
  }
  await registry.close();
}

main(...process.argv.slice(2));
