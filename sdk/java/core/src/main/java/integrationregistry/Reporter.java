package integrationregistry;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the registry which releases this process uses, its circuit breakers and its counters. */
final class Reporter {
  private static final Logger LOG = LoggerFactory.getLogger(Reporter.class);
  private static final int GATHER_MS = 200;
  private static final int MAX_ATTEMPTS_PER_REQUEST = 1_000;

  final Schedule schedule = new Schedule(this::report, Schedule::nowMs);
  private final Remote remote;
  private final Collection<Follower> followers;
  private final String instance;
  private final String startedAt = Instant.now().toString();
  private final Backoff backoff = new Backoff();
  private boolean acceptsLatency;

  Reporter(Remote remote, Collection<Follower> followers, String instance) {
    this.remote = remote;
    this.followers = followers;
    this.instance = instance;
  }

  void reportSoon() {
    schedule.runWithin(GATHER_MS);
  }

  private void report() throws InterruptedException {
    List<Integration> served = followers.stream().filter(each -> each.isServed).map(each -> each.integration).toList();
    if (served.isEmpty()) {
      return;
    }
    try {
      var integrations = new HashMap<String, Object>();
      served.forEach(each -> integrations.put(each.name(), each.report(acceptsLatency)));
      JsonNode answer = remote.post(
          "instances",
          Map.of("instance", instance, "sdk", Remote.SDK, "started_at", startedAt, "integrations", integrations));
      for (Integration integration : served) {
        reportResolved(integration);
      }
      acceptsLatency = answer.path("latency_buckets_ms").equals(Field.JSON.valueToTree(Gate.LATENCY_BUCKETS_MS));
      backoff.reset();
      long seconds = Math.min(Math.max(answer.path("report_every_seconds").asLong(30), 1), 3_600);
      schedule.runWithin(seconds * Backoff.between(800, 1_000));
    } catch (IOException | RuntimeException e) {
      LOG.info("The report failed: {}", e.toString());
      acceptsLatency = false;
      schedule.pause(backoff.nextMs(StatusException.requestedWaitMs(e)));
      reportSoon();
    }
  }

  private void reportResolved(Integration integration) throws IOException, InterruptedException {
    while (!integration.resolvedAttempts.isEmpty()) {
      List<Long> attempts = integration.resolvedAttempts.stream().limit(MAX_ATTEMPTS_PER_REQUEST).toList();
      try {
        remote.post("dead-letters/resolved", Map.of("integration", integration.name(), "attempts", attempts));
      } catch (StatusException e) {
        boolean isPermanent = e.status == 404 || e.status == 422;
        if (!isPermanent) {
          throw e;
        }
      }
      attempts.forEach(integration.resolvedAttempts::remove);
    }
  }
}
