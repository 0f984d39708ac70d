// A NestJS microservice that acknowledges by hand. The decorators are called as TypeScript would call them.
import "reflect-metadata";
import { Controller, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { ClientProxyFactory, Ctx, EventPattern, Payload, Transport } from "@nestjs/microservices";
import { connect } from "amqplib";
import { bill, name, publishOrders, url } from "./billing.mjs";

class Billing {
  async handle(order, context) {
    process.stdout.write(`bytes ${context.getMessage().content.toString("hex")}\n`);
    try {
      await bill(order);
      context.getChannelRef().ack(context.getMessage());
    } catch {
      context.getChannelRef().nack(context.getMessage(), false, false);
    }
  }
}
Payload()(Billing.prototype, "handle", 0);
Ctx()(Billing.prototype, "handle", 1);
EventPattern("order.placed")(Billing.prototype, "handle", Object.getOwnPropertyDescriptor(Billing.prototype, "handle"));
Controller()(Billing);

class Shop {}
Module({ controllers: [Billing] })(Shop);

const channel = await (await connect(url)).createChannel();
await channel.assertQueue(`${name}-dlq`);
const queueOptions = { durable: true, deadLetterExchange: "", deadLetterRoutingKey: `${name}-dlq` };
const options = { urls: [url], queue: `${name}-billing`, queueOptions };
const service = await NestFactory.createMicroservice(Shop, {
  transport: Transport.RMQ,
  options: { ...options, noAck: false, prefetchCount: 250 },
});
await service.listen();
const client = ClientProxyFactory.create({ transport: Transport.RMQ, options });
await publishOrders((order) => client.emit("order.placed", order));
