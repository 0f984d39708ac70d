import { HttpService } from "@nestjs/axios";
import { Module, type OnApplicationShutdown } from "@nestjs/common";
import axios from "axios";
import { type Integration, Registry } from "integration-registry-sdk";
import { INTEGRATION, OrdersController } from "./orders.controller";

function connect() {
  const { REGISTRY_URL: url = "", REGISTRY_TOKEN: token = "", REGISTRY_CACHE_DIR: cacheDir } = process.env;
  return new Registry({ url, token, cacheDir });
}

@Module({
  controllers: [OrdersController],
  providers: [
    { provide: Registry, useFactory: connect },
    {
      provide: INTEGRATION,
      inject: [Registry],
      useFactory: (registry: Registry) => registry.integration("orders-to-payments"),
    },
    {
      provide: HttpService,
      inject: [INTEGRATION],
      useFactory: (integration: Integration) => new HttpService(integration.axios(axios, "payments-api")),
    },
  ],
})
export class OrdersModule implements OnApplicationShutdown {
  constructor(private readonly registry: Registry) {}

  onApplicationShutdown() {
    return this.registry.close();
  }
}
