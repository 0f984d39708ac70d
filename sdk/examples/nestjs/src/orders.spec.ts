import { Test } from "@nestjs/testing";
import { OfflineRegistry, Registry } from "integration-registry-sdk";
import nock from "nock";
import { firstValueFrom } from "rxjs";
import { OrdersController } from "./orders.controller";
import { OrdersModule } from "./orders.module";

const endpoint = "https://payments.example.com/v1";
const contract = { endpoint, retry: { max_retries: 1, retry_on_statuses: [503], delays_ms: [0] } };

test("an order is shown after a retry", async () => {
  nock.disableNetConnect();
  nock(endpoint).get("/payments/7").reply(503).get("/payments/7").reply(200, { id: 7 });
  nock(endpoint).get("/refunds/7").reply(200, []);
  const module = await Test.createTestingModule({ imports: [OrdersModule] })
    .overrideProvider(Registry)
    .useValue(new OfflineRegistry({ "orders-to-payments": { contracts: { "payments-api": contract } } }))
    .compile();

  const order = await firstValueFrom(module.get(OrdersController).showOrder(7));

  expect(order).toEqual({ payment: { id: 7 }, refunds: [] });
});
