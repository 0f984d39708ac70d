package integrationregistry;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The options of a connection to a registry. */
public final class RegistryBuilder {
  final String url;
  final Map<String, String> defaults = new HashMap<>();
  Token token;
  Path cacheDir;
  Path bootstrapDir;
  Map<String, String> publicKeys;
  String instance;
  boolean report = true;
  /** A new JVM spends about a second of processor time on its first settings, and may only have part of a processor. */
  Duration startTimeout = Duration.ofSeconds(5);
  HttpClient.Builder connections = HttpClient.newBuilder();
  CircuitBreakerRegistry circuitBreakers = CircuitBreakerRegistry.ofDefaults();
  LongSupplier clockMs = Schedule::nowMs;
  String modeVariable = System.getenv("REGISTRY_MODE");
  private String modeOption;

  RegistryBuilder(String url) {
    this.url = url;
    String host = System.getenv().getOrDefault("HOSTNAME", "java");
    instance("%s-%s-%.6s".formatted(host, ProcessHandle.current().pid(), UUID.randomUUID()));
  }

  /** Sets the {@link Mode}: signed, the default, or off. Call it first, because only off skips the token's check. */
  public RegistryBuilder mode(String name) {
    Mode.select(Objects.requireNonNull(name), modeVariable); // refuses an invalid name at once
    modeOption = name;
    return this;
  }

  /** Returns the mode that follows from the option and the variable REGISTRY_MODE. */
  public Mode mode() {
    return Mode.select(modeOption, modeVariable);
  }

  public RegistryBuilder token(String text) {
    token = mode() == Mode.OFF ? null : Token.of(text);
    return this;
  }

  /** Sets a function that is called for the first token, and again when its token is refused. */
  public RegistryBuilder tokenSupplier(Supplier<String> source) {
    token = Token.of(() -> {
      try {
        return source.get();
      } catch (RuntimeException e) {
        // The message is logged, and the original one may contain a secret.
        throw new IllegalStateException("the token supplier failed with " + e.getClass().getName());
      }
    });
    return this;
  }

  /** Sets a file that is read before each request. */
  public RegistryBuilder tokenFile(Path file) {
    token = mode() == Mode.OFF ? null : Token.of(file);
    return this;
  }

  /** Sets the folder for the last good settings. */
  public RegistryBuilder cacheDir(Path folder) {
    cacheDir = folder;
    return this;
  }

  /** Sets a folder with files to start from, written by the {@code pull} command. */
  public RegistryBuilder bootstrapDir(Path folder) {
    bootstrapDir = folder;
    return this;
  }

  /** Sets the settings to use when there are no others, in the format of a release. */
  public RegistryBuilder defaults(String integration, String json) {
    SettingsParser.parseDefaults(integration, json); // refuses invalid settings at once
    defaults.put(integration, json);
    return this;
  }

  /** Sets the only keys to trust, in hexadecimal by ID. By default, the registry is asked for its keys. */
  public RegistryBuilder publicKeys(Map<String, String> keys) {
    publicKeys = Map.copyOf(keys);
    return this;
  }

  /** Sets the name of this process in the registry. */
  public RegistryBuilder instance(String name) {
    if (name.isBlank()) {
      throw new IllegalArgumentException("the instance name is empty");
    }
    instance = "%.200s".formatted(name.strip());
    return this;
  }

  /** Sets whether releases, circuit breakers and counters are reported to the registry. */
  public RegistryBuilder report(boolean isEnabled) {
    report = isEnabled;
    return this;
  }

  /** Sets how long {@link Registry#integration} waits for the first settings. */
  public RegistryBuilder startTimeout(Duration timeout) {
    startTimeout = Objects.requireNonNull(timeout);
    return this;
  }

  /** Sets how to connect to the registry: a proxy, a private CA or a client certificate. */
  public RegistryBuilder connections(HttpClient.Builder builder) {
    connections = Objects.requireNonNull(builder);
    return this;
  }

  /** Sets the resilience4j registry that receives the circuit breakers, named {@code integration/contract}. */
  public RegistryBuilder circuitBreakers(CircuitBreakerRegistry registry) {
    circuitBreakers = Objects.requireNonNull(registry);
    return this;
  }

  public Registry build() {
    Mode.warnIfUnknown(modeVariable);
    if (mode() != Mode.OFF) {
      return new LiveRegistry(this);
    }
    var registry = new OfflineRegistry("off");
    defaults.forEach(registry::change);
    return registry;
  }
}
