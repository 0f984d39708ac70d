package integrationregistry;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
  private static final int MAX_UNSERVED_NAMES = 50;
  private static final int MAX_WARNINGS = 1_000;

  /** A redriven message that was processed. */
  record Resolution(long attempt, String group) {}

  final Schedule schedule = new Schedule(this::report, Schedule::nowMs);
  private final Remote remote;
  private final Collection<Follower> followers;
  private final String instance;
  private final String startedAt = Instant.now().toString();
  private final Backoff backoff = new Backoff();
  private final Set<String> loggedWarnings = ConcurrentHashMap.newKeySet();
  /** A name that was reported once keeps its place. */
  private final Set<Gate> unservedGates = new HashSet<>();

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
    if (!shouldReport()) {
      return;
    }
    Future<?> sending = Threads.WORKERS.submit(() -> send(true));
    try {
      sending.get(LAST_REPORT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("The last report failed, so the latest calls are not counted: {}", e.toString());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      sending.cancel(true);
    }
  }

  private void report() throws InterruptedException {
    if (!shouldReport()) {
      return;
    }
    try {
      long seconds = send(false);
      backoff.reset();
      schedule.runWithin(seconds * Backoff.pickBetween(800, 1_000));
    } catch (IOException | RuntimeException e) {
      LOG.info("The report failed: {}", e.toString());
      schedule.pause(backoff.nextMs(StatusException.requestedWaitMs(e)));
      reportSoon();
    }
  }

  /** Returns the seconds until the next report. */
  private long send(boolean isLast) throws IOException, InterruptedException {
    List<Integration> servedIntegrations = listServed();
    var integrations = new HashMap<String, Object>();
    servedIntegrations.forEach(integration -> integrations.put(integration.name(), integration.report(isLast)));
    var report = new HashMap<String, Object>(
        Map.of("instance", instance, "sdk", Remote.SDK, "started_at", startedAt, "integrations", integrations));
    Map<String, ?> unserved = reportUnserved(isLast);
    if (!unserved.isEmpty()) {
      report.put("unserved", unserved);
    }
    JsonNode reply = remote.post("instances", report, isLast);
    reply.path("warnings").forEach(warning -> warnOnce("The registry warns: " + warning.asText()));
    for (Integration integration : servedIntegrations) {
      integration.acceptShares(reply.path("shares").path(integration.name()));
      reportResolved(integration);
    }
    return Math.clamp(reply.path("report_every_seconds").asLong(30), 1, 3_600);
  }

  private synchronized Map<String, Map<String, Object>> reportUnserved(boolean isLast) {
    var unserved = new HashMap<String, Map<String, Object>>();
    for (Follower follower : followers) {
      for (Gate gate : follower.integration.listUnserved()) {
        boolean isReportable = gate.contract.isEmpty() || Integration.REPORTABLE_NAME.matcher(gate.contract).matches();
        if (isReportable && unservedGates.size() < MAX_UNSERVED_NAMES) {
          unservedGates.add(gate);
        }
        if (unservedGates.contains(gate)) {
          unserved.computeIfAbsent(follower.integration.name(), _ -> new HashMap<>())
              .put(gate.contract, gate.unservedCounts.report(isLast));
        } else {
          warnOnce("Some calls without settings are not reported: a report has at most " + MAX_UNSERVED_NAMES
              + " such names, each a plain line of up to 100 characters");
        }
      }
    }
    return unserved;
  }

  private void warnOnce(String warning) {
    if (loggedWarnings.size() < MAX_WARNINGS && loggedWarnings.add(warning)) {
      LOG.warn("{}", warning);
    }
  }

  private boolean shouldReport() {
    return followers.stream()
        .anyMatch(follower -> follower.isServed || follower.wasUnknown || !follower.integration.listUnserved().isEmpty());
  }

  private List<Integration> listServed() {
    return followers.stream().filter(follower -> follower.isServed).map(follower -> follower.integration).toList();
  }

  private void reportResolved(Integration integration) throws IOException, InterruptedException {
    while (!integration.resolvedAttempts.isEmpty()) {
      String group = integration.resolvedAttempts.element().group();
      List<Resolution> batch = integration.resolvedAttempts.stream()
          .filter(resolution -> resolution.group().equals(group))
          .limit(MAX_ATTEMPTS_PER_REQUEST)
          .toList();
      List<Long> attempts = batch.stream().map(Resolution::attempt).toList();
      Map<String, Object> report = Map.of("integration", integration.name(), "attempts", attempts, "group", group);
      try {
        remote.post("dead-letters/resolved", report);
      } catch (StatusException e) {
        boolean isPermanent = e.status == 404 || e.status == 422;
        if (!isPermanent) {
          throw e;
        }
      }
      batch.forEach(integration.resolvedAttempts::remove);
    }
  }
}
