package integrationregistry.spring;

import integrationregistry.LiveHttpClient;
import integrationregistry.Registry;
import org.springframework.web.client.RestClient;

/** Creates RestClients that follow live settings, with the application's converters and customizers. */
public final class RestClients {
  private final Registry registry;
  private final RestClient.Builder template;

  public RestClients(Registry registry, RestClient.Builder template) {
    this.registry = registry;
    this.template = template;
  }

  public RestClient create(String integration, String contract) {
    return builder(registry.integration(integration).http(contract)).build();
  }

  /** Returns a builder for a client that has its own credentials or connections. */
  public RestClient.Builder builder(LiveHttpClient client) {
    return template.clone().requestFactory(new LiveRequestFactory(client));
  }
}
