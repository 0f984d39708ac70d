package integrationregistry;

import static org.junit.jupiter.api.Assertions.assertEquals;

import feign.Client;
import feign.Request;
import feign.RequestTemplate;
import feign.Response;
import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.InputStream;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Counts, missing credentials and unknown outcomes with gRPC and Feign, which the contract suite doesn't drive. */
@Timeout(20)
class OtherClientsTest {
  private static final String SETTINGS = """
      {"contracts": {"api": {"idempotent": true, "idempotency_header": "Idempotency-Key",
        "retry": {"max_retries": 1, "delays_ms": [1], "retry_on_statuses": [500, 503, 504]},
        "circuit_breaker": {"minimum_calls": 3},
        "errors": [{"status": "409", "action": "skip_as_duplicate"}]}}}""";
  private static final Metadata.Key<String> MARK =
      Metadata.Key.of(Duplicates.OUTCOME_UNKNOWN_HEADER, Metadata.ASCII_STRING_MARSHALLER);

  private final Integration integration = new OfflineRegistry().change("orders", SETTINGS).integration("orders");

  private record Ending(Status.Code code, boolean isOutcomeUnknown) {}

  @ParameterizedTest
  @CsvSource({"DEADLINE_EXCEEDED,true", "UNAVAILABLE,true", "INTERNAL,false"})
  void grpcMarksADuplicateOfAnUnansweredAttempt(Status.Code first, boolean isUnknown) throws Exception {
    Ending ending = callGrpc(createCredentials(true), first, Status.Code.ABORTED);
    assertEquals(new Ending(Status.Code.ABORTED, isUnknown), ending);
    assertEquals(new Integration.Attempts(2, 1), integration.attempts("api"));
    assertEquals(1, integration.counters("api").retries());
  }

  @ParameterizedTest
  @EnumSource
  void eachGrpcCodeIsCountedByItsOutcome(Status.Code code) throws Exception {
    String outcome = switch (code) {
      case OK -> "succeeded";
      case NOT_FOUND -> "not_found";
      case UNAUTHENTICATED, PERMISSION_DENIED, RESOURCE_EXHAUSTED -> "refused";
      case UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS -> "failures";
      default -> "neither";
    };
    assertEquals(code, callGrpc(createCredentials(true), code, code).code());
    var report = Field.JSON.readTree(Field.JSON.writeValueAsString(integration.report(true)));
    assertEquals(1, report.at("/counters/api/calls").asInt());
    assertEquals("{\"origin\":null,\"differs\":false}", report.at("/own_urls/api").toString());
    for (String counter : List.of("succeeded", "failures", "refused", "not_found")) {
      assertEquals(counter.equals(outcome) ? 1 : 0, report.at("/counters/api/" + counter).asInt(-1), counter);
    }
  }

  @Test
  void grpcCredentialsThatFailAreNoAttemptsAndOpenNoBreaker() throws Exception {
    for (int call = 0; call < 4; call++) {
      assertEquals(new Ending(Status.Code.UNAVAILABLE, false), callGrpc(createCredentials(false)));
    }
    assertEquals(new Integration.Attempts(0, 0), integration.attempts("api"));
    assertEquals(new Integration.Counters(4, 4, 0, 0, 0), integration.counters("api"));
    var report = Field.JSON.readTree(Field.JSON.writeValueAsString(integration.report(true)));
    assertEquals(4, report.at("/counters/api/credential_failures").asInt());
  }

  @ParameterizedTest
  @CsvSource({"504,true", "500,false"})
  void feignMarksADuplicateOfAnUnansweredAttempt(int first, boolean isUnknown) throws Exception {
    Iterator<Integer> statuses = List.of(first, 409).iterator();
    Client own = (request, _) ->
        Response.builder().request(request).status(statuses.next()).headers(Map.of()).build();
    Client client = new LiveFeignCapability(integration.http("api")).enrich(own);
    var request =
        Request.create(Request.HttpMethod.POST, "http://127.0.0.1/", Map.of(), null, null, new RequestTemplate());
    Response response = client.execute(request, new Request.Options());
    assertEquals(409, response.status());
    assertEquals(isUnknown, response.headers().containsKey(Duplicates.OUTCOME_UNKNOWN_HEADER));
  }

  private Ending callGrpc(CallCredentials credentials, Status.Code... codes) throws Exception {
    var method = MethodDescriptor.newBuilder(new NoMarshaller(), new NoMarshaller())
        .setType(MethodDescriptor.MethodType.UNARY)
        .setFullMethodName("stock.Stock/Reserve")
        .build();
    var options = CallOptions.DEFAULT.withCallCredentials(credentials);
    var channel = new ScriptedChannel(List.of(codes).iterator());
    ClientCall<String, String> call = new LiveGrpcInterceptor(integration, "api").interceptCall(method, options, channel);
    var ending = new CompletableFuture<Ending>();
    call.start(new ClientCall.Listener<>() {
      @Override
      public void onClose(Status status, Metadata trailers) {
        ending.complete(new Ending(status.getCode(), trailers.containsKey(MARK)));
      }
    }, new Metadata());
    call.sendMessage("reserve");
    call.halfClose();
    return ending.get();
  }

  private static CallCredentials createCredentials(boolean works) {
    return new CallCredentials() {
      @Override
      public void applyRequestMetadata(RequestInfo request, Executor executor, MetadataApplier applier) {
        if (works) {
          applier.apply(new Metadata());
        } else {
          applier.fail(Status.UNAVAILABLE);
        }
      }
    };
  }

  private static final class NoMarshaller implements MethodDescriptor.Marshaller<String> {
    @Override
    public InputStream stream(String message) {
      return InputStream.nullInputStream();
    }

    @Override
    public String parse(InputStream stream) {
      return "";
    }
  }

  /** Asks for the credentials as a real channel does, and then ends each attempt with the next code. */
  private static final class ScriptedChannel extends Channel {
    private final Iterator<Status.Code> codes;

    ScriptedChannel(Iterator<Status.Code> codes) {
      this.codes = codes;
    }

    @Override
    public String authority() {
      return "stock";
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
      return new ClientCall<>() {
        @Override
        public void start(Listener<R> listener, Metadata headers) {
          options.getCredentials().applyRequestMetadata(null, Runnable::run, new CallCredentials.MetadataApplier() {
            @Override
            public void apply(Metadata credentials) {
              fail(codes.next().toStatus());
            }

            @Override
            public void fail(Status status) {
              options.getExecutor().execute(() -> listener.onClose(status, new Metadata()));
            }
          });
        }

        @Override
        public void request(int messages) {}

        @Override
        public void cancel(String message, Throwable cause) {}

        @Override
        public void halfClose() {}

        @Override
        public void sendMessage(Q message) {}
      };
    }
  }
}
