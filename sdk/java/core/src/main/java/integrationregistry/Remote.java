package integrationregistry;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.GZIPInputStream;

/** HTTP requests to the registry. */
final class Remote {
  private static final String FEATURES =
      "rollouts, operations, retry-budget, consecutive-failures, slow-calls, concurrent-calls, shared-limits, "
          + "grants, calendar-day, message-retries, graphql, graphql-codes, graphql-always";
  static final String SDK = "integration-registry-sdk-java/"
      + Objects.requireNonNullElse(Remote.class.getPackage().getImplementationVersion(), "unknown");
  private static final int MAX_BODY_BYTES = 2_000_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final BodyHandler<byte[]> BOUNDED =
      _ -> new BoundedBody<>(BodySubscribers.ofByteArray(), System.nanoTime() + TIMEOUT.toNanos(), MAX_BODY_BYTES);

  /** The release in force, unless the ETag is current, and the registry's time, which may be null. */
  record Answer(Optional<SignedRelease> release, Instant time, boolean isRetired) {}

  private final String origin;
  final Token token;
  private final HttpClient client;
  private volatile String refusedToken;

  Remote(String url, Token token, HttpClient.Builder connections) {
    origin = String.valueOf(url).strip().replaceAll("/+$", "");
    if (!origin.matches("https?://[^/@]+(/.*)?") || URI.create(origin).getHost() == null) {
      throw new IllegalArgumentException(
          "the registry's URL must start with https:// or http:// and a valid host, and contain no user name");
    }
    if (token == null) {
      throw new IllegalArgumentException("a token or a token file is required");
    }
    this.token = token;
    client = connections.followRedirects(HttpClient.Redirect.NEVER).build();
  }

  /** The ETag may be null. */
  Answer fetchRelease(String integration, String etag) throws IOException, InterruptedException {
    HttpRequest.Builder request = request("settings/" + integration);
    var response = send(etag == null ? request : request.header("If-None-Match", etag), BOUNDED);
    boolean isRetired = response.headers().firstValue("X-Settings-Retired").isPresent();
    if (response.statusCode() == 304 && etag != null) {
      return new Answer(Optional.empty(), readDate(response), isRetired);
    }
    var release = new SignedRelease(
        readJson(response),
        readHeader(response, "X-Settings-Key-Id"),
        readHeader(response, "X-Settings-Signature"),
        origin);
    return new Answer(Optional.of(release), readDate(response), isRetired);
  }

  private static Instant readDate(HttpResponse<?> response) {
    try {
      return DateTimeFormatter.RFC_1123_DATE_TIME.parse(readHeader(response, "Date"), Instant::from);
    } catch (DateTimeParseException _) {
      return null;
    }
  }

  Map<String, String> fetchPublicKeys() throws IOException, InterruptedException {
    var keys = new HashMap<String, String>();
    for (JsonNode key : Field.JSON.readTree(readJson(send(request("keys"), BOUNDED))).path("keys")) {
      keys.put(key.path("id").asText(), key.path("key").asText());
    }
    return keys;
  }

  JsonNode post(String path, Object document) throws IOException, InterruptedException {
    return post(path, document, false);
  }

  JsonNode post(String path, Object document, boolean hasEnded) throws IOException, InterruptedException {
    HttpRequest.Builder request = request(path)
        .header("Content-Type", "application/json")
        .header("X-Settings-Features", hasEnded ? FEATURES + ", last-report" : FEATURES)
        .POST(BodyPublishers.ofByteArray(Field.JSON.writeValueAsBytes(document)));
    return Field.JSON.readTree(readJson(send(request, BOUNDED)));
  }

  /** Opens the stream of changes. The caller must close its body. */
  HttpResponse<InputStream> openChangeStream() throws IOException, InterruptedException {
    return send(request("settings/stream").setHeader("Accept", "text/event-stream"), BodyHandlers.ofInputStream());
  }

  /** Aborts all requests, and ends the client's connections and threads. */
  void close() {
    client.shutdownNow();
  }

  /** Returns true once when a refused token has been replaced. */
  boolean hasNewToken() {
    String refusedBearer = refusedToken;
    if (refusedBearer == null || refusedBearer.equals(token.value())) {
      return false;
    }
    refusedToken = null;
    return true;
  }

  static void requireContentType(HttpResponse<?> response, String expected) throws IOException {
    if (response.statusCode() != 200) {
      throw new StatusException(response);
    }
    String type = readHeader(response, "Content-Type").toLowerCase(Locale.ROOT);
    if (!type.startsWith(expected)) {
      throw new IOException("the response is of type \"" + type + "\"; check the registry's URL");
    }
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(origin + "/api/v1/" + path))
        .version(HttpClient.Version.HTTP_1_1)
        .timeout(TIMEOUT)
        .headers("User-Agent", SDK, "Accept", "application/json", "Accept-Encoding", "identity");
  }

  private <T> HttpResponse<T> send(HttpRequest.Builder request, BodyHandler<T> handler)
      throws IOException, InterruptedException {
    String bearer = token.value();
    var response = client.send(request.setHeader("Authorization", "Bearer " + bearer).build(), handler);
    if (response.statusCode() == 401) {
      if (response.body() instanceof InputStream unreadBody) {
        unreadBody.close();
      }
      String refusedBearer = bearer;
      bearer = token.renew(refusedBearer);
      if (!bearer.equals(refusedBearer)) {
        response = client.send(request.setHeader("Authorization", "Bearer " + bearer).build(), handler);
      }
    }
    if (StatusException.isUnauthorized(response.statusCode())) {
      refusedToken = bearer;
    }
    return response;
  }

  private static String readJson(HttpResponse<byte[]> response) throws IOException {
    requireContentType(response, "application/json");
    InputStream raw = new ByteArrayInputStream(response.body());
    try (InputStream body = readHeader(response, "Content-Encoding").equals("gzip") ? new GZIPInputStream(raw) : raw) {
      return new String(body.readNBytes(MAX_BODY_BYTES), StandardCharsets.UTF_8);
    }
  }

  private static String readHeader(HttpResponse<?> response, String name) {
    return response.headers().firstValue(name).orElse("");
  }
}
