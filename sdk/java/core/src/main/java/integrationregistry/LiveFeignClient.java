package integrationregistry;

import feign.Client;
import feign.Feign;
import feign.Request;
import feign.RequestTemplate;
import feign.Response;
import feign.Retryer;
import integrationregistry.internal.Libraries;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** Sends Feign's requests through a {@link LiveHttpClient}. The settings replace Feign's retries. */
public final class LiveFeignClient implements Client {
  /** The URL of a Feign target that stands for the current endpoint. No other client can reach it. */
  public static final String ENDPOINT = "http://live-endpoint.invalid";

  private static final Request.Options DEFAULT_OPTIONS = new Request.Options();
  private static final String CONTENT_ENCODING = "Content-Encoding";

  private final LiveHttpClient client;
  private final boolean isFullMode;
  private final boolean ignoresOptions;
  /** Feign makes one template for a call, and uses it again when its Retryer repeats the call. */
  private final Set<RequestTemplate> sentTemplates =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  public LiveFeignClient(LiveHttpClient client) {
    this(client, false);
  }

  private LiveFeignClient(LiveHttpClient client, boolean ignoresOptions) {
    isFullMode = client.mode() == Mode.FULL;
    Libraries.require(!isFullMode || Libraries.hasMethod(Request.class, "requestTemplate"), getClass(), "Feign 10.9");
    this.client = client.withRedirectsUnlessChosen(isFullMode ? Redirects.SAME_ORIGIN : Redirects.FOLLOW);
    this.ignoresOptions = ignoresOptions;
  }

  /** Returns a copy that ignores the read timeout and {@code followRedirects} in Feign's options. */
  public LiveFeignClient ignoringOptions() {
    return new LiveFeignClient(client, true);
  }

  /** Returns a Feign builder with this client, and without Feign's own retries. */
  public static Feign.Builder builder(LiveHttpClient client) {
    return Feign.builder().client(new LiveFeignClient(client)).retryer(Retryer.NEVER_RETRY);
  }

  @Override
  public Response execute(Request request, Request.Options options) throws IOException {
    if (isFullMode && request.requestTemplate() != null && !sentTemplates.add(request.requestTemplate())) {
      throw new IllegalStateException(
          "the call failed, and Feign's Retryer would repeat it beyond the live settings; use Retryer.NEVER_RETRY");
    }
    HttpRequest.Builder outgoing = HttpRequest.newBuilder(resolve(request.url()))
        .method(request.httpMethod().name(), BodyPublishers.ofByteArray(encodeBody(request)));
    request.headers().forEach((name, values) -> {
      if (!ForeignRequests.isRestricted(name)) {
        values.forEach(value -> outgoing.header(name, value));
      }
    });
    if (!isFullMode && request.headers().keySet().stream().noneMatch("Accept"::equalsIgnoreCase)) {
      outgoing.header("Accept", "*/*"); // as Feign's own clients do
    }
    if (ignoresOptions) {
      options = DEFAULT_OPTIONS;
    }
    // In the mode full, Feign's default must not shorten a longer time of the settings.
    boolean isDefault = options.readTimeoutMillis() == DEFAULT_OPTIONS.readTimeoutMillis();
    if (options.readTimeoutMillis() > 0 && !(isDefault && (isFullMode || ignoresOptions))) {
      outgoing.timeout(Duration.ofMillis(options.readTimeoutMillis()));
    }
    LiveHttpClient sender = options.isFollowRedirects() ? client : client.withRedirects(Redirects.RETURN);
    try {
      if (!isFullMode) {
        return streamResponse(request, sender.send(outgoing.build(), BodyHandlers.ofInputStream()));
      }
      return convertResponse(request, sender.send(outgoing.build(), BodyHandlers.ofByteArray()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the request was interrupted");
    }
  }

  private URI resolve(String url) {
    URI uri = URI.create(url);
    if (Origin.of(uri).equals(Origin.of(URI.create(ENDPOINT)))) {
      String query = uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery();
      return URI.create(client.uri(uri.getRawPath()) + query);
    }
    if (isFullMode && !Origin.of(uri).equals(Origin.of(client.uri("")))) {
      throw new IllegalStateException(
          uri.getHost() + " is not the endpoint in the live settings; use LiveFeignClient.ENDPOINT as Feign's URL");
    }
    return uri;
  }

  /** Feign asks its client to compress a body by setting the header. */
  private static byte[] encodeBody(Request request) throws IOException {
    if (request.body() == null) {
      return new byte[0];
    }
    Collection<String> encodings = request.headers().getOrDefault(CONTENT_ENCODING, List.of());
    boolean isGzip = encodings.contains("gzip");
    if (!isGzip && !encodings.contains("deflate")) {
      return request.body();
    }
    var compressedBody = new ByteArrayOutputStream();
    try (OutputStream out = isGzip ? new GZIPOutputStream(compressedBody) : new DeflaterOutputStream(compressedBody)) {
      out.write(request.body());
    }
    return compressedBody.toByteArray();
  }

  private static Response streamResponse(Request request, HttpResponse<InputStream> response) throws IOException {
    Map<String, Collection<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    headers.putAll(response.headers().map());
    InputStream body = response.body();
    long length = response.headers().firstValueAsLong("Content-Length").orElse(-1);
    int status = response.statusCode();
    boolean hasBody = length != 0 && status != 204 && status != 304 && request.httpMethod() != Request.HttpMethod.HEAD;
    if (hasBody && headers.getOrDefault(CONTENT_ENCODING, List.of()).contains("gzip")) {
      body = new GZIPInputStream(body);
      length = -1;
      headers.remove(CONTENT_ENCODING);
      headers.remove("Content-Length");
    }
    Integer knownLength = length < 0 || length > Integer.MAX_VALUE ? null : (int) length;
    return Response.builder().request(request).status(status).headers(headers).body(body, knownLength).build();
  }

  private static Response convertResponse(Request request, HttpResponse<byte[]> response) throws IOException {
    Map<String, Collection<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    headers.putAll(response.headers().map());
    byte[] body = response.body();
    if (body.length > 0 && headers.getOrDefault(CONTENT_ENCODING, List.of()).contains("gzip")) {
      try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(body))) {
        body = in.readAllBytes();
      }
      headers.remove(CONTENT_ENCODING);
      headers.remove("Content-Length");
    }
    return Response.builder().request(request).status(response.statusCode()).headers(headers).body(body).build();
  }
}
