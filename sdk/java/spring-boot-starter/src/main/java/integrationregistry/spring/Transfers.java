package integrationregistry.spring;

import integrationregistry.internal.PrivateFields;
import org.reactivestreams.Publisher;
import org.springframework.http.client.reactive.ClientHttpResponse;
import org.springframework.web.reactive.function.client.ClientResponse;
import reactor.core.publisher.ConnectableFlux;
import reactor.core.publisher.SignalType;

/** Spring's connector for the JDK's client caches a body, so that its transfer goes on after its reader has cancelled. */
final class Transfers {
  private static final int MAX_OPERATORS = 32;

  private Transfers() {}

  /** Stops the transfer of such a body, which closes its connection. In doOnCancel, the reader would get an error. */
  static void stopIfCancelled(SignalType end, ClientResponse response) {
    if (end != SignalType.CANCEL) {
      return;
    }
    Object link = PrivateFields.find(response, ClientHttpResponse.class)
        .filter(own -> own.getClass().getSimpleName().equals("JdkClientHttpResponse"))
        .orElse(null);
    for (int depth = 0; link != null && depth < MAX_OPERATORS; depth++) {
      if (link instanceof ConnectableFlux<?> cache) {
        cache.connect().dispose();
        return;
      }
      link = PrivateFields.find(link, Publisher.class).orElse(null);
    }
  }
}
