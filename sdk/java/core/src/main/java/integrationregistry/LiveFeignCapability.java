package integrationregistry;

import feign.Capability;
import feign.Client;
import feign.Request;
import feign.RequestTemplate;
import feign.Response;
import feign.Retryer;
import integrationregistry.internal.AttemptHandle;
import integrationregistry.internal.FeignHooks;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.WeakHashMap;

/** Applies live settings around the client that Feign already has. Its URL, redirects and load balancer stay. */
public final class LiveFeignCapability implements Capability {
  private final LiveHttpClient client;
  private final boolean isIdle;
  private final Map<RequestTemplate, Long> retryDeadlines = Collections.synchronizedMap(new WeakHashMap<>());

  public LiveFeignCapability(LiveHttpClient client) {
    this.client = client.withRedirects(Redirects.RETURN);
    isIdle = client.isIdle();
  }

  @Override
  public Client enrich(Client own) {
    if (isIdle) {
      return own;
    }
    Client hooked = FeignHooks.wrap(own);
    return (request, options) -> {
      StreamedCall<Response> call = client.newStreamedCall(describe(request));
      return execute(call, call.needsHooks() ? hooked : own, request, options);
    };
  }

  @Override
  public Retryer enrich(Retryer own) {
    if (client.mode() == Mode.FULL || own == Retryer.NEVER_RETRY) {
      return Retryer.NEVER_RETRY;
    }
    return isIdle ? own : new TimedRetryer(own, request -> client.findTotal(describe(request)), retryDeadlines);
  }

  private static HttpRequest describe(Request request) {
    // The settings don't depend on the query, which may have characters that a URI refuses.
    URI uri = URI.create(request.url().split("\\?", 2)[0]);
    HttpRequest.Builder description = ForeignRequests.describe(request.httpMethod().name(), uri);
    request.headers().forEach((name, values) -> ForeignRequests.addHeader(description, name, values));
    return description.build();
  }

  private Response execute(StreamedCall<Response> call, Client transport, Request request, Request.Options options)
      throws IOException {
    Optional.ofNullable(retryDeadlines.remove(request.requestTemplate())).ifPresent(call::shorten);
    call.showOwnTimeout(options.readTimeoutMillis());
    Response response = call.send(attempt -> {
      Response answer = call.awaitHeaders(() -> {
        AttemptHandle.current().checkRedirectsWith(options::isFollowRedirects); // unless a hook knows better
        return transport.execute(buildAttempt(request, attempt), options);
      });
      return new Transport.Reply<>(answer.status(), convertHeaders(answer), answer);
    });
    if (response.body() == null || response.body().isRepeatable()) {
      call.end(null);
      return response;
    }
    return response.toBuilder().body(call.watch(response.body().asInputStream()), response.body().length()).build();
  }

  private static Request buildAttempt(Request original, HttpRequest attempt) {
    Map<String, Collection<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    headers.putAll(original.headers());
    headers.putAll(attempt.headers().map());
    return Request.create(
        original.httpMethod(), original.url(), headers, original.body(), original.charset(), original.requestTemplate());
  }

  private static HttpHeaders convertHeaders(Response response) {
    var headers = new TreeMap<String, List<String>>();
    response.headers().forEach((name, values) -> headers.put(name, List.copyOf(values)));
    return HttpHeaders.of(headers, (name, value) -> true);
  }
}
