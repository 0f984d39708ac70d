package integrationregistry;

import java.net.URI;
import java.net.http.HttpRequest;
import java.util.Collection;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Describes the request of another client with the JDK's type, which refuses some URLs and headers that others send. */
public final class ForeignRequests {
  private static final String STAND_IN = "http://own-address.invalid";
  private static final Pattern VALUE = Pattern.compile("[\\t -~\\x80-\\xff]*");
  private static final Set<String> RESTRICTED_HEADERS =
      Set.of("connection", "content-length", "expect", "host", "upgrade");

  private ForeignRequests() {}

  /** An origin such as lb://payments or http://payment_service gets a stand-in, until {@link #restoreUri}. */
  public static HttpRequest.Builder describe(String method, URI uri) {
    boolean isHttp = "http".equalsIgnoreCase(uri.getScheme()) || "https".equalsIgnoreCase(uri.getScheme());
    URI accepted = isHttp && uri.getHost() != null ? uri : replaceOrigin(uri, STAND_IN);
    return HttpRequest.newBuilder(accepted).method(method, HttpRequest.BodyPublishers.noBody());
  }

  static boolean hasStandIn(HttpRequest request) {
    return request.uri().toString().startsWith(STAND_IN);
  }

  public static URI restoreUri(HttpRequest attempt, URI original) {
    if (!hasStandIn(attempt)) {
      return attempt.uri();
    }
    if (attempt.uri().equals(replaceOrigin(original, STAND_IN))) {
      return original;
    }
    return replaceOrigin(attempt.uri(), original.getScheme() + "://" + original.getRawAuthority());
  }

  /** Adds a header, unless the JDK would refuse it. */
  public static void addHeader(HttpRequest.Builder request, String name, Collection<String> values) {
    if (canHold(name, values)) {
      values.forEach(value -> request.header(name, value));
    }
  }

  public static boolean canHold(String name, Collection<String> values) {
    return !isRestricted(name) && values.stream().allMatch(value -> value != null && VALUE.matcher(value).matches());
  }

  public static boolean isRestricted(String header) {
    return RESTRICTED_HEADERS.contains(header.toLowerCase(Locale.ROOT));
  }

  private static URI replaceOrigin(URI uri, String origin) {
    String separator = uri.getRawPath().startsWith("/") ? "" : "/";
    String query = uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery();
    return URI.create(origin + separator + uri.getRawPath() + query);
  }
}
