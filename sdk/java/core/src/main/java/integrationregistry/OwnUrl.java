package integrationregistry;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Objects;
import java.util.Optional;

/**
 * Notices that the calls of a contract don't take their URL from the settings, and whether they reach the signed one.
 * Only the origin is reported, because a login, a path or a query can hold a key.
 */
final class OwnUrl {
  /** Stands for the URL of a call that hides it, as gRPC and load balancers do. */
  static final URI HIDDEN = URI.create("");

  /** The origin is null if it is hidden. */
  record Report(String origin, boolean differs) {}

  private volatile boolean hasOwnBase;
  private volatile boolean hasRelativeCalls;
  private volatile URI uri;

  void noteOwnBase() {
    hasOwnBase = true;
  }

  void noteRelativeCall() {
    if (!hasRelativeCalls) {
      hasRelativeCalls = true;
    }
  }

  /** A call to the signed URL, which may be null, outweighs later ones to other URLs. */
  void noteCall(URI target, String endpoint) {
    if (followsSettings()) {
      return;
    }
    URI earlier = uri;
    if (earlier == null || endpoint == null || !earlier.toString().startsWith(endpoint)) {
      uri = target;
    }
  }

  Optional<Report> report(String endpoint) {
    URI own = uri;
    if (own == null || followsSettings()) {
      return Optional.empty();
    }
    if (own.getHost() == null) {
      return Optional.of(new Report(null, false));
    }
    String origin = own.getScheme() + "://" + own.getHost() + (own.getPort() < 0 ? "" : ":" + own.getPort());
    return Optional.of(new Report(origin, endpoint != null && !isBelow(own, endpoint)));
  }

  /** A client that follows may also call whole URLs, such as a link to the next page. */
  private boolean followsSettings() {
    return hasRelativeCalls && !hasOwnBase;
  }

  private static boolean isBelow(URI own, String endpoint) {
    try {
      var signed = new URI(endpoint);
      return Origin.of(own).equals(Origin.of(signed)) && addSlash(own).startsWith(addSlash(signed));
    } catch (URISyntaxException _) {
      return false; // no call can have such a URL
    }
  }

  private static String addSlash(URI uri) {
    String path = Objects.requireNonNullElse(uri.getPath(), "");
    return path.endsWith("/") ? path : path + "/";
  }
}
