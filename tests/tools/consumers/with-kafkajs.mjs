// Two groups of KafkaJS. Billing writes its own dead letters, with `headers` or as an `envelope`. Neither has the
// headers of the message that failed.
import { Kafka, logLevel } from "kafkajs";
import { bill, name, publishOrders, ship, url, variant } from "./billing.mjs";

const kafka = new Kafka({ brokers: [url], logLevel: logLevel.ERROR });
const producer = kafka.producer();
await producer.connect();

function buildDeadLetter(message, error) {
  if (variant === "headers") {
    const headers = {
      "x-original-topic": name,
      "x-error-message": error.message,
      "x-error-stack": error.stack,
      "x-consumer-group": `${name}-billing`,
      "x-retry-count": "3",
      "x-failed-at": new Date().toISOString(),
    };
    return { key: message.key, value: message.value, headers };
  }
  const envelope = {
    originalTopic: name,
    originalKey: message.key.toString(),
    originalMessage: message.value.toString(),
    error: { message: error.message, stack: error.stack },
    failedAt: new Date(),
  };
  return { value: JSON.stringify(envelope) };
}

for (const [group, work] of Object.entries({ billing: bill, shipping: ship })) {
  const consumer = kafka.consumer({ groupId: `${name}-${group}`, sessionTimeout: 120_000, maxWaitTimeInMs: 500 });
  await consumer.connect();
  await consumer.subscribe({ topic: name, fromBeginning: true });
  await consumer.run({
    async eachMessage({ message }) {
      try {
        await work(JSON.parse(message.value));
      } catch (error) {
        await producer.send({ topic: `${name}-dlq`, messages: [buildDeadLetter(message, error)] });
      }
    },
  });
}
await publishOrders((order) =>
  producer.send({ topic: name, messages: [{ key: order.number, value: JSON.stringify(order) }] }),
);
