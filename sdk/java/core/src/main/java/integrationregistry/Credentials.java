package integrationregistry;

import java.net.URI;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The provider's token, which only the endpoint's origin receives. */
final class Credentials {
  private static final Logger LOG = LoggerFactory.getLogger(Credentials.class);

  final Token token;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  Credentials(Token token) {
    this.token = token;
  }

  boolean allows(URI target, URI endpoint) {
    if (Origin.of(target).equals(Origin.of(endpoint))) {
      return true;
    }
    if (!hasWarned.getAndSet(true)) {
      LOG.warn("{} is not the origin of the endpoint and gets no credentials", Origin.of(target));
    }
    return false;
  }
}
