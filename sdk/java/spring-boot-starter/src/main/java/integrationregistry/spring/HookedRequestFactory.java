package integrationregistry.spring;

import integrationregistry.internal.ApacheHooks;
import integrationregistry.internal.AttemptHandle;
import integrationregistry.internal.JettyHooks;
import integrationregistry.internal.Libraries;
import integrationregistry.internal.OkHttpHooks;
import integrationregistry.internal.PrivateFields;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.ClientHttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestFactory;

/** Connects the requests of a service's own factory to the current {@link AttemptHandle}. */
record HookedRequestFactory(ClientHttpRequestFactory own) implements ClientHttpRequestFactory {
  private static final String SPRINGS_CHAIN = "org.springframework.http.client.InterceptingClientHttpRequest";
  static final int MAX_WRAPPERS = 32;
  private static final boolean HAS_APACHE = Libraries.hasClass("org.apache.hc.client5.http.classic.HttpClient");
  private static final boolean HAS_JETTY = Libraries.hasClass("org.eclipse.jetty.client.transport.HttpRequest");
  private static final boolean HAS_OK_HTTP = Libraries.hasClass("okhttp3.OkHttpClient");

  /** Puts the hooks at the end of a chain of interceptors. Spring makes a new chain for each request. */
  static void insertInto(Object chain) {
    Object link = chain;
    for (int depth = 0; link != null && depth < MAX_WRAPPERS && !replaceFactory(link); depth++) {
      Object next = PrivateFields.find(link, ClientHttpRequestExecution.class).orElse(null);
      link = next != null ? next : unwrap(link);
    }
  }

  private static boolean replaceFactory(Object link) {
    if (!link.getClass().getName().startsWith(SPRINGS_CHAIN)) {
      return false;
    }
    ClientHttpRequestFactory factory = PrivateFields.find(link, ClientHttpRequestFactory.class).orElse(null);
    if (factory == null || factory instanceof HookedRequestFactory) {
      return factory != null;
    }
    return PrivateFields.replace(link, ClientHttpRequestFactory.class, new HookedRequestFactory(factory));
  }

  private static ClientHttpRequest unwrap(Object wrapper) {
    return PrivateFields.find(wrapper, ClientHttpRequest.class).orElse(null);
  }

  @Override
  public ClientHttpRequest createRequest(URI uri, HttpMethod method) throws IOException {
    ClientHttpRequest request = own.createRequest(uri, method);
    ClientHttpRequest layer = request;
    for (int depth = 0; layer != null && depth < MAX_WRAPPERS && !replaceFactory(layer); depth++) {
      watch(layer);
      layer = unwrap(layer);
    }
    return request;
  }

  /** An interrupt is enough to abort the JDK's client and Reactor Netty before the headers. */
  private static void watch(ClientHttpRequest request) {
    AttemptHandle handle = AttemptHandle.current();
    handle.checkRedirectsWith(() -> !FollowedRedirects.areRuledOutBy(request));
    PrivateFields.find(request, HttpURLConnection.class).ifPresent(handle::watch);
    if (HAS_APACHE) {
      ApacheHooks.watch(request);
    }
    if (HAS_JETTY) {
      JettyHooks.watch(request);
    }
    if (HAS_OK_HTTP) {
      OkHttpHooks.watch(request);
    }
  }
}
