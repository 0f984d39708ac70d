package integrationregistry.spring;

import integrationregistry.internal.Libraries;
import integrationregistry.internal.NettyHooks;
import integrationregistry.internal.PrivateFields;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.util.Optional;

/** Asks Spring's transports whether they have followed a redirect by themselves. */
final class FollowedRedirects {
  private static final boolean HAS_NETTY = Libraries.hasClass("reactor.netty.http.client.HttpClient");

  private FollowedRedirects() {}

  /** Returns whether a request, response or connector shows that no redirect was followed. */
  static boolean areRuledOutBy(Object part) {
    return isMock(part) || askJdk(part) || (HAS_NETTY && NettyHooks.rulesOutRedirects(part));
  }

  private static boolean isMock(Object part) {
    String name = part.getClass().getName();
    return name.startsWith("org.springframework.mock.") || name.startsWith("org.springframework.test.");
  }

  private static boolean askJdk(Object part) {
    Optional<HttpClient.Redirect> policy = PrivateFields.find(part, HttpClient.class).map(HttpClient::followRedirects);
    return policy.equals(Optional.of(HttpClient.Redirect.NEVER))
        || PrivateFields.find(part, HttpResponse.class).filter(last -> last.previousResponse().isEmpty()).isPresent();
  }
}
