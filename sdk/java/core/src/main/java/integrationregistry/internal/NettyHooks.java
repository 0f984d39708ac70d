package integrationregistry.internal;

import reactor.netty.http.client.HttpClient;
import reactor.netty.http.client.HttpClientResponse;

/** Asks Reactor Netty about its redirects. It may only be loaded if that library is present. */
public final class NettyHooks {
  private NettyHooks() {}

  /** Returns whether a request, response or connector of Spring shows that Reactor Netty followed no redirect. */
  public static boolean rulesOutRedirects(Object part) {
    var client = PrivateFields.find(part, HttpClient.class);
    var response = PrivateFields.find(part, HttpClientResponse.class);
    return client.filter(own -> own.configuration().followRedirectPredicate() == null).isPresent()
        || response.filter(last -> last.redirectedFrom().length == 0).isPresent();
  }
}
