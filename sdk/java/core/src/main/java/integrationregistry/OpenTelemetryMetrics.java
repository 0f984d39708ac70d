package integrationregistry;

import integrationregistry.internal.Libraries;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.metrics.Meter;

/** Publishes the counters of all contracts to OpenTelemetry, including those that are first used later. */
public final class OpenTelemetryMetrics {
  private OpenTelemetryMetrics() {}

  public static void publish(Registry registry, OpenTelemetry openTelemetry) {
    boolean hasMetrics = Libraries.hasMethod(OpenTelemetry.class, "getMeter");
    Libraries.require(hasMetrics, OpenTelemetryMetrics.class, "OpenTelemetry 1.10");
    Meter meter = openTelemetry.getMeter("integration-registry");
    UsedContracts.of(registry).watch((integration, gate) -> {
      Attributes tags = Attributes.builder().put("integration", integration).put("contract", gate.contract).build();
      for (Metric metric : Metric.COUNTERS) {
        meter.counterBuilder(metric.name())
            .setDescription(metric.description())
            .buildWithCallback(measurement -> measurement.record(metric.read(gate), tags));
      }
      meter.gaugeBuilder(Metric.CIRCUIT_OPEN.name())
          .setDescription(Metric.CIRCUIT_OPEN.description())
          .ofLongs()
          .buildWithCallback(measurement -> measurement.record(Metric.CIRCUIT_OPEN.read(gate), tags));
    });
  }
}
