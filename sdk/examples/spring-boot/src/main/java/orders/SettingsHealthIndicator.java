package orders;

import integrationregistry.Integration;
import integrationregistry.Mode;
import integrationregistry.Registry;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.stereotype.Component;

/** The service is healthy with any settings, also cached ones while the registry is unreachable. Only the mode full needs any. */
@Component
class SettingsHealthIndicator implements HealthIndicator {
  private final Integration integration;

  SettingsHealthIndicator(Registry registry) {
    integration = registry.integration("orders-to-payments");
  }

  @Override
  public Health health() {
    if (!integration.hasSettings()) {
      Health.Builder health = integration.mode() == Mode.FULL ? Health.down() : Health.up();
      return health.withDetail("problem", integration.problem().orElse("no settings yet")).build();
    }
    return Health.up().withDetail("release", integration.settings().release()).build();
  }
}
