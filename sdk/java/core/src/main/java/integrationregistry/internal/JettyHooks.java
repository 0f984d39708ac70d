package integrationregistry.internal;

import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.client.transport.HttpRequest;

/** Connects Jetty's client to the current {@link AttemptHandle}. It may only be loaded if that library is present. */
public final class JettyHooks {
  private JettyHooks() {}

  /** Hooks a request of Spring, if it will use Jetty, which would go on sending after its caller was interrupted. */
  public static void watch(Object request) {
    PrivateFields.find(request, HttpRequest.class).ifPresent(own -> {
      AttemptHandle.current().abortWith(() -> own.abort(new TimeoutException()));
      AttemptHandle.current().checkRedirectsWith(() -> own.getConversation().getExchanges().size() > 1);
    });
  }
}
