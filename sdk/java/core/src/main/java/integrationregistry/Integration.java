package integrationregistry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One integration: its current settings, and the clients that follow them. */
public final class Integration {
  private static final Logger LOG = LoggerFactory.getLogger(Integration.class);
  private static final int MAX_RESOLVED_ATTEMPTS = 10_000;
  /** The registry refuses a whole report that has more contracts, or a name of another form. */
  private static final int MAX_REPORTED_CONTRACTS = 50;
  static final Pattern REPORTABLE_NAME = Pattern.compile("(?! )(?:[^\\p{C}\\p{Z}]| ){1,100}(?<! )");

  /** A release that this process doesn't use, and why. */
  public record Refusal(long release, String reason) {}

  /** Totals since the process started. Calls and failures count each call once, with the outcome that it had. */
  public record Counters(long calls, long failures, long retries, long rejected, long timeouts) {}

  /** The attempts since the process started, including retries. */
  public record Attempts(long total, long failed) {}

  public enum BreakerState { CLOSED, OPEN, HALF_OPEN, FORCED_OPEN, FORCED_CLOSED }

  final BlockingQueue<Reporter.Resolution> resolvedAttempts = new LinkedBlockingQueue<>(MAX_RESOLVED_ATTEMPTS);
  final MessageCounts messageCounts;
  final ConsumerGroups consumerGroups;
  final Runnable reportSoon;
  volatile String problem;

  private final String name;
  private final Mode mode;
  private final CircuitBreakerRegistry circuitBreakers;
  private final Executor notifier;
  private final UsedContracts usedContracts;
  private final Map<String, Gate> gates = new LinkedHashMap<>();
  /** The contracts that this process has ever had settings for. */
  private final Set<String> knownContracts = new HashSet<>();
  private final Map<String, LiveHttpClient> clients = new ConcurrentHashMap<>();
  private final Map<String, Settings> blankSettings = new ConcurrentHashMap<>();
  private final List<BiConsumer<Settings, Settings>> listeners = new CopyOnWriteArrayList<>();
  private volatile Settings settings;
  private volatile Refusal refusal;
  private Instant appliedAt;

  Integration(
      String name,
      Mode mode,
      CircuitBreakerRegistry circuitBreakers,
      Executor notifier,
      Runnable reportSoon,
      UsedContracts usedContracts,
      ConsumerGroups consumerGroups) {
    this.name = name;
    this.mode = mode;
    this.circuitBreakers = circuitBreakers;
    this.notifier = notifier;
    this.reportSoon = reportSoon;
    this.messageCounts = new MessageCounts(reportSoon);
    this.usedContracts = usedContracts;
    this.consumerGroups = consumerGroups;
  }

  public String name() {
    return name;
  }

  public Mode mode() {
    return mode;
  }

  public boolean hasSettings() {
    return settings != null;
  }

  /** Returns the current settings, or throws {@link NoSettingsException}. */
  public Settings settings() {
    if (settings == null) {
      throw new NoSettingsException(name + " has no settings: " + explainMissingSettings());
    }
    return settings;
  }

  /** Returns the settings for a call. They are blank if there are none for its contract. */
  Settings settingsFor(String contract) {
    Settings current = settings;
    if (findContract(current, contract) != null) {
      return current;
    }
    return blankSettings.computeIfAbsent(contract, _ -> {
      if (mode == Mode.SIGNED) {
        String reason = current == null ? explainMissingSettings() : "the release has no such contract";
        LoggerFactory.getLogger(Call.class)
            .warn("{}/{} has no settings, so its calls pass unchanged: {}", name, contract, reason);
      }
      return SettingsParser.createBlank(name, contract);
    });
  }

  private Contract findContract(Settings source, String contract) {
    return source == null || mode == Mode.OFF ? null : source.contracts().get(contract);
  }

  private String explainMissingSettings() {
    return mode == Mode.OFF ? "the mode is off" : problem().orElse("none were received yet");
  }

  /** Returns why the last request to the registry failed. */
  public Optional<String> problem() {
    return Optional.ofNullable(problem);
  }

  /** Returns the newest release if it was refused. */
  public Optional<Refusal> refused() {
    return Optional.ofNullable(refusal);
  }

  /** Returns the client for a contract. */
  public LiveHttpClient http(String contract) {
    return clients.computeIfAbsent(
        contract, key -> new LiveHttpClient(this, gate(key), new Connections(), null, null, null));
  }

  /** Returns the consumer of a group. Name all topics that the group reads. It needs no settings. */
  public LiveConsumer consumer(String group, List<String> topics) {
    return consumer(group, topics, EventTable.DEFAULT_NAME);
  }

  /** The same with another table than {@code processed_events}. */
  public LiveConsumer consumer(String group, List<String> topics, String table) {
    return new LiveConsumer(this, group, topics.stream().map(Subscription::new).toList(), table, false);
  }

  /** The same with each topic's queue, ID and order, for a loop. */
  public LiveConsumer consumer(String group, Subscription first, Subscription... others) {
    return consumer(group, EventTable.DEFAULT_NAME, first, others);
  }

  /** The same with another table than {@code processed_events}. */
  public LiveConsumer consumer(String group, String table, Subscription first, Subscription... others) {
    var subscriptions = Stream.concat(Stream.of(first), Stream.of(others)).toList();
    return new LiveConsumer(this, group, subscriptions, table, false);
  }

  /** Returns a topic's settings, if any apply. */
  Optional<Settings.Topic> findTopic(String topic) {
    return Optional.ofNullable(mode == Mode.OFF ? null : settings).map(current -> current.topics().get(topic));
  }

  public BreakerState breakerState(String contract) {
    return gate(contract).breakerStatus().state();
  }

  public Counters counters(String contract) {
    return gate(contract).counters();
  }

  public Attempts attempts(String contract) {
    return gate(contract).attempts();
  }

  /**
   * Calls the listener with the previous settings, or null, and the new ones after each change, in another thread.
   * Returns an action that removes the listener.
   */
  public Runnable onChange(BiConsumer<Settings, Settings> listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  /** Reports a redriven message as processed. The attempt is its header, or null. */
  void resolve(String attempt, String group) {
    boolean isAttempt = attempt != null && attempt.matches("\\d{1,15}");
    if (isAttempt && resolvedAttempts.offer(new Reporter.Resolution(Long.parseLong(attempt), group))) {
      reportSoon.run();
    }
  }

  synchronized void apply(Settings next) {
    Settings previous = settings;
    knownContracts.addAll(next.contracts().keySet());
    gates.values().forEach(gate -> configure(gate, next));
    settings = next;
    appliedAt = Instant.now();
    reportSoon.run();
    for (var listener : listeners) {
      notifier.execute(() -> {
        try {
          listener.accept(previous, next);
        } catch (RuntimeException e) {
          LOG.warn("{}: a listener failed", name, e);
        }
      });
    }
  }

  private void configure(Gate gate, Settings source) {
    gate.configure(findContract(source, gate.contract));
    gate.isUnserved = mode == Mode.SIGNED && !knownContracts.contains(gate.contract);
  }

  void setRefusal(Refusal next) {
    if (!Objects.equals(refusal, next)) {
      refusal = next;
      reportSoon.run();
    }
  }

  /** Returns this integration's part of an instance report. */
  synchronized ObjectNode report(boolean isLast) {
    ObjectNode report = Field.JSON.createObjectNode().putPOJO("refused", refusal).putNull("release");
    messageCounts.addTo(report);
    if (settings == null) {
      return report;
    }
    if (settings.release() > 0) {
      report.put("release", settings.release()).put("content_hash", settings.contentHash());
      report.put("applied_at", appliedAt.toString());
    }
    ObjectNode breakers = report.putObject("breakers");
    ObjectNode counters = report.putObject("counters");
    gates.forEach((contract, gate) -> {
      if (settings.contracts().containsKey(contract)) {
        LiveBreaker.Status status = gate.breakerStatus();
        ObjectNode breaker = breakers.putObject(contract)
            .put("state", status.state().name().toLowerCase(Locale.ROOT))
            .put("since", status.since().toString());
        gate.reportCallerTimeoutMs().ifPresent(ms -> breaker.put("caller_timeout_ms", ms));
        counters.putPOJO(contract, gate.servedCounts.report(isLast));
        gate.ownUrl.report(settings.contracts().get(contract).endpoint()).ifPresent(ownUrl -> {
          ObjectNode ownUrls = report.has("own_urls") ? (ObjectNode) report.get("own_urls") : report.putObject("own_urls");
          ownUrls.putPOJO(contract, ownUrl);
        });
        if (gate.hasSharedLimits()) {
          ObjectNode shares = report.has("shares") ? (ObjectNode) report.get("shares") : report.putObject("shares");
          shares.putPOJO(contract, gate.reportShare(isLast));
        }
      }
    });
    gates.forEach((contract, gate) -> {
      boolean isLost = settings.release() > 0 && !counters.has(contract) && gate.servedCounts.hasCalls();
      if (isLost && counters.size() < MAX_REPORTED_CONTRACTS && REPORTABLE_NAME.matcher(contract).matches()) {
        counters.putPOJO(contract, gate.servedCounts.report(isLast));
      }
    });
    return report;
  }

  /** Returns the gates that have counted calls without settings. */
  synchronized List<Gate> listUnserved() {
    return gates.values().stream().filter(gate -> gate.unservedCounts.hasCalls()).toList();
  }

  /** Uses the shares that the registry returned for this integration's contracts. */
  synchronized void acceptShares(JsonNode answers) {
    gates.forEach((contract, gate) -> gate.acceptShare(answers.path(contract)));
  }

  synchronized Gate gate(String contract) {
    return gates.computeIfAbsent(contract, key -> {
      var gate = new Gate(key, new LiveBreaker(name + "/" + key, circuitBreakers, reportSoon), reportSoon);
      configure(gate, settings);
      usedContracts.add(name, gate);
      return gate;
    });
  }
}
