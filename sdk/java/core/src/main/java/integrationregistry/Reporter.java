package integrationregistry;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the registry which releases this process uses, its circuit breakers and its counters. */
final class Reporter {
  private static final Logger LOG = LoggerFactory.getLogger(Reporter.class);
  private static final int GATHER_MS = 50;
  private static final int MAX_ATTEMPTS_PER_REQUEST = 1_000;
  private static final int LAST_REPORT_MS = 2_000;

  /** What the registry accepts in reports. Older ones refuse a report with fields that they don't know. */
  record OptionalFields(boolean latency, boolean attempts, boolean callerTimeouts) {
    static final OptionalFields NONE = new OptionalFields(false, false, false);
  }

  final Schedule schedule = new Schedule(this::report, Schedule::nowMs);
  private final Remote remote;
  private final Collection<Follower> followers;
  private final String instance;
  private final String startedAt = Instant.now().toString();
  private final Backoff backoff = new Backoff();
  private volatile OptionalFields fields = OptionalFields.NONE;

  Reporter(Remote remote, Collection<Follower> followers, String instance) {
    this.remote = remote;
    this.followers = followers;
    this.instance = instance;
  }

  void reportSoon() {
    schedule.runWithin(GATHER_MS);
  }

  /** Sends a last report. It gives up after two seconds. */
  void sendLastReport() {
    if (listServed().isEmpty()) {
      return;
    }
    Future<?> sending = Threads.WORKERS.submit(() -> {
      OptionalFields oldFields = fields;
      send(true);
      // A short job only learns from this answer which fields the registry accepts.
      if (!fields.equals(oldFields)) {
        send(true);
      }
      return null;
    });
    try {
      sending.get(LAST_REPORT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("The last report failed, so the latest calls are not counted: {}", e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      sending.cancel(true);
    }
  }

  private void report() throws InterruptedException {
    if (listServed().isEmpty()) {
      return;
    }
    try {
      long seconds = send(false);
      backoff.reset();
      schedule.runWithin(seconds * Backoff.pickBetween(800, 1_000));
    } catch (IOException | RuntimeException e) {
      LOG.info("The report failed: {}", e.toString());
      fields = OptionalFields.NONE;
      schedule.pause(backoff.nextMs(StatusException.requestedWaitMs(e)));
      reportSoon();
    }
  }

  /** Returns the seconds until the next report. */
  private long send(boolean isLast) throws IOException, InterruptedException {
    List<Integration> servedIntegrations = listServed();
    var integrations = new HashMap<String, Object>();
    servedIntegrations.forEach(integration -> integrations.put(integration.name(), integration.report(fields, isLast)));
    JsonNode reply = remote.post(
        "instances",
        Map.of("instance", instance, "sdk", Remote.SDK, "started_at", startedAt, "integrations", integrations),
        isLast);
    for (Integration integration : servedIntegrations) {
      integration.acceptShares(reply.path("shares").path(integration.name()));
      reportResolved(integration);
    }
    boolean acceptsLatency = reply.path("latency_buckets_ms").equals(Field.JSON.valueToTree(Gate.LATENCY_BUCKETS_MS));
    boolean acceptsAttempts = reply.path("accepts_attempts").booleanValue();
    fields = new OptionalFields(acceptsLatency, acceptsAttempts, reply.path("accepts_caller_timeouts").booleanValue());
    return Math.min(Math.max(reply.path("report_every_seconds").asLong(30), 1), 3_600);
  }

  private List<Integration> listServed() {
    return followers.stream().filter(follower -> follower.isServed).map(follower -> follower.integration).toList();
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
