package integrationregistry.spring;

import java.time.Duration;
import java.util.Map;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The connection to the registry.
 *
 * @param url URL of the registry.
 * @param token Service token.
 * @param tokenFile File with the service token, read before each request.
 * @param cacheDir Folder for the last good settings.
 * @param bootstrapDir Folder with files to start from.
 * @param publicKeys Only keys to trust, in hexadecimal by ID.
 * @param instance Name of this process in the registry.
 * @param report Whether to report releases, circuit breakers and counters.
 * @param startTimeout Time to wait for the first settings of an integration.
 * @param sslBundle SSL bundle for connections to the registry.
 */
@ConfigurationProperties("registry")
public record RegistryProperties(
    String url,
    String token,
    String tokenFile,
    String cacheDir,
    String bootstrapDir,
    Map<String, String> publicKeys,
    String instance,
    Boolean report,
    Duration startTimeout,
    String sslBundle) {

  /** Leaves out the token. */
  @Override
  public String toString() {
    return "RegistryProperties[url=" + url + "]";
  }
}
