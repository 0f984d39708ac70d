import { HttpService } from "@nestjs/axios";
import { Controller, Get, Inject, Param, ParseIntPipe, Post, ServiceUnavailableException } from "@nestjs/common";
import type { Integration } from "integration-registry-sdk";
import { catchError, forkJoin, map, timeout } from "rxjs";

export const INTEGRATION = Symbol("orders-to-payments");
const PAGE_TIMEOUT_MS = 2_000;

function reportUnavailable(cause: unknown): never {
  throw new ServiceUnavailableException("Payments are unavailable.", { cause });
}

@Controller()
export class OrdersController {
  constructor(
    private readonly payments: HttpService,
    @Inject(INTEGRATION) private readonly integration: Integration,
  ) {}

  @Get("orders/:id")
  showOrder(@Param("id", ParseIntPipe) id: number) {
    return forkJoin([this.payments.get(`payments/${id}`), this.payments.get(`refunds/${id}`)]).pipe(
      timeout(PAGE_TIMEOUT_MS),
      map(([payment, refunds]) => ({ payment: payment.data, refunds: refunds.data })),
      catchError(reportUnavailable),
    );
  }

  @Post("orders/:id/payment")
  payOrder(@Param("id", ParseIntPipe) id: number) {
    return this.payments.post("payments", { orderId: id }).pipe(
      map((response) => response.data),
      catchError(reportUnavailable),
    );
  }

  @Get("health")
  checkHealth() {
    try {
      return { release: this.integration.settings.release };
    } catch (cause) {
      throw new ServiceUnavailableException("There are no settings yet.", { cause });
    }
  }
}
