package integrationregistry.spring;

import integrationregistry.internal.PrivateFields;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.util.Collection;
import java.util.Optional;

/** Asks Spring's transports whether they have followed a redirect by themselves. */
final class FollowedRedirects {
  private static final String NETTY = "reactor.netty.http.client.";
  private static final String JETTY = "org.eclipse.jetty.client.";

  private FollowedRedirects() {}

  /** Returns whether a request, response or connector shows that no redirect was followed. */
  static boolean areRuledOutBy(Object part) {
    return isMock(part) || askJdk(part) || askNetty(part) || askJetty(part);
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

  private static boolean askNetty(Object part) {
    return Boolean.FALSE.equals(query(part, NETTY + "HttpClient", "configuration", "isFollowRedirect"))
        || query(part, NETTY + "HttpClientResponse", "redirectedFrom") instanceof String[] urls && urls.length == 0;
  }

  private static boolean askJetty(Object part) {
    Object exchanges = query(part, JETTY + "transport.HttpRequest", "getConversation", "getExchanges");
    return exchanges instanceof Collection<?> sent && sent.size() <= 1
        || Boolean.FALSE.equals(query(part, JETTY + "HttpClient", "isFollowRedirects"));
  }

  /** Calls getters on the part's field of a type that the SDK doesn't depend on. Returns null if it has none. */
  private static Object query(Object part, String typeName, String... getters) {
    try {
      Class<?> type = Class.forName(typeName, false, part.getClass().getClassLoader());
      Object answer = PrivateFields.find(part, type).orElse(null);
      for (int index = 0; answer != null && index < getters.length; index++) {
        answer = (index == 0 ? type : answer.getClass()).getMethod(getters[index]).invoke(answer);
      }
      return answer;
    } catch (ReflectiveOperationException | LinkageError e) {
      return null;
    }
  }
}
