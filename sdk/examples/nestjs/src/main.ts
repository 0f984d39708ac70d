import "./tracing"; // first, so that it sees the modules that the others load
import { NestFactory } from "@nestjs/core";
import { OrdersModule } from "./orders.module";

async function start() {
  const app = await NestFactory.create(OrdersModule);
  app.enableShutdownHooks();
  await app.listen(process.env.PORT ?? 8080, "127.0.0.1");
}

void start();
