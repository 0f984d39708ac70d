package integrationregistry.spring;

import integrationregistry.LiveHttpClient;
import integrationregistry.Mode;
import integrationregistry.Redirects;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpResponse.BodyHandlers;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.AbstractClientHttpRequest;
import org.springframework.http.client.ClientHttpRequest;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.JdkClientHttpRequestFactory;

/**
 * Sends Spring's requests through a {@link LiveHttpClient}. Relative URIs are resolved against the current endpoint.
 * Bodies are kept in memory, so that a request can be repeated. Spring takes a redirect for a success, so redirects
 * are {@link Redirects#SAME_ORIGIN} unless the client has chosen otherwise. All that is the mode full: in the others,
 * it is Spring's own factory for the JDK's client, unless a GraphQL request must be read.
 */
public final class LiveRequestFactory implements ClientHttpRequestFactory {
  private final LiveHttpClient client;
  private final ClientHttpRequestFactory streamingFactory;

  public LiveRequestFactory(LiveHttpClient client) {
    if (client.mode() != Mode.FULL) {
      SpringVersions.requireJdkFactory(getClass());
    }
    SpringVersions.requireStatusCodes(getClass());
    this.client = client.withDefaultRedirects(Redirects.SAME_ORIGIN);
    streamingFactory = client.mode() == Mode.FULL ? null : new JdkClientHttpRequestFactory(client);
  }

  @Override
  public ClientHttpRequest createRequest(URI uri, HttpMethod method) {
    URI target = Requests.tryResolve(client, uri);
    if (streamingFactory == null || !target.isAbsolute() || client.readsGraphql()) {
      return new Request(target, method);
    }
    try {
      return streamingFactory.createRequest(target, method);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private final class Request extends AbstractClientHttpRequest {
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();
    private final URI uri;
    private final HttpMethod method;

    Request(URI uri, HttpMethod method) {
      this.uri = uri;
      this.method = method;
    }

    @Override
    public URI getURI() {
      return uri;
    }

    @Override
    public HttpMethod getMethod() {
      return method;
    }

    @Override
    protected OutputStream getBodyInternal(HttpHeaders headers) {
      return body;
    }

    @Override
    protected ClientHttpResponse executeInternal(HttpHeaders headers) throws IOException {
      try {
        var request = Requests.build(method, Requests.resolve(client, uri), headers, body.toByteArray());
        if (streamingFactory != null) {
          var begun = client.send(request, BodyHandlers.ofInputStream());
          return new PlainResponse(begun.statusCode(), Requests.copyHeaders(begun), begun.body());
        }
        var response = client.send(request, BodyHandlers.ofByteArray());
        var responseBody = new ByteArrayInputStream(response.body());
        return new PlainResponse(response.statusCode(), Requests.copyHeaders(response), responseBody);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the request was interrupted");
      }
    }
  }
}
