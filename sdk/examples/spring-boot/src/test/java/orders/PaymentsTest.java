package orders;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.springframework.test.web.client.match.MockRestRequestMatchers.requestTo;
import static org.springframework.test.web.client.response.MockRestResponseCreators.withServiceUnavailable;
import static org.springframework.test.web.client.response.MockRestResponseCreators.withSuccess;

import integrationregistry.OfflineRegistry;
import integrationregistry.Registry;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.restclient.test.autoconfigure.RestClientTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.webclient.autoconfigure.WebClientAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.test.web.client.MockRestServiceServer;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

@RestClientTest(Payments.class)
@ImportAutoConfiguration(WebClientAutoConfiguration.class)
class PaymentsTest {
  @TestConfiguration
  static class Settings {
    @Bean
    Registry registry() {
      return new OfflineRegistry().change("orders-to-payments", """
          {"contracts": {"payments-api": {
            "endpoint": "http://localhost/v1", "idempotency_header": "Idempotency-Key",
            "retry": {"max_retries": 1, "retry_on_statuses": [503], "delays_ms": [0]}}}}""");
    }
  }

  @Test
  void paysAfterARetry(@Autowired Payments payments, @Autowired MockRestServiceServer server) {
    var payment = requestTo("http://localhost/v1/payments");
    server.expect(payment).andRespond(withServiceUnavailable());
    server.expect(payment).andRespond(withSuccess("{\"id\": 7}", MediaType.APPLICATION_JSON));

    assertEquals(7, payments.pay(7).get("id").asInt());
    server.verify();
  }

  @Test
  void readsAPayment(@Autowired Registry registry) {
    var response = ClientResponse.create(HttpStatus.OK).header("Content-Type", "application/json").body("{\"id\": 7}");
    var webBuilder = WebClient.builder().exchangeFunction(request -> Mono.just(response.build()));
    var payments = new Payments(registry, RestClient.builder(), webBuilder);

    assertEquals(7, payments.readPayment(7).block().get("id").asInt());
  }
}
