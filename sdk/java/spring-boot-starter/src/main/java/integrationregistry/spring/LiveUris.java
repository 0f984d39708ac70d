package integrationregistry.spring;

import integrationregistry.LiveHttpClient;
import java.net.URI;
import java.util.Map;
import org.springframework.web.util.DefaultUriBuilderFactory;
import org.springframework.web.util.DefaultUriBuilderFactory.EncodingMode;
import org.springframework.web.util.UriBuilder;
import org.springframework.web.util.UriBuilderFactory;

/** Puts the current endpoint before a relative URI, early enough for Spring's metrics and spans to name its host. */
final class LiveUris implements UriBuilderFactory {
  private final LiveHttpClient client;
  private final EncodingMode encoding;

  LiveUris(LiveHttpClient client, EncodingMode encoding) {
    this.client = client;
    this.encoding = encoding;
  }

  @Override
  public UriBuilder uriString(String template) {
    boolean hasPath = !template.isEmpty() && !template.startsWith("?");
    return createFactory(hasPath ? "/" : "").uriString(template);
  }

  @Override
  public UriBuilder builder() {
    return createFactory("").builder();
  }

  @Override
  public URI expand(String template, Map<String, ?> variables) {
    return uriString(template).build(variables);
  }

  @Override
  public URI expand(String template, Object... variables) {
    return uriString(template).build(variables);
  }

  /** A URI stays relative until it is sent if there are no settings, or if Spring would encode the endpoint twice. */
  private DefaultUriBuilderFactory createFactory(String path) {
    URI base = Requests.tryResolve(client, URI.create(path));
    var factory = new DefaultUriBuilderFactory();
    if (base.isAbsolute() && !base.toString().contains("%")) {
      factory = new DefaultUriBuilderFactory(base.toString());
    }
    factory.setEncodingMode(encoding);
    return factory;
  }
}
