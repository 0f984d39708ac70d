package integrationregistry;

import integrationregistry.Contract.Operation;
import java.net.URI;
import java.net.http.HttpRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Finds the operation whose settings a call gets. */
final class OperationMatcher {
  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS");
  private static final Pattern IGNORED_IN_PATH = Pattern.compile(";[^/]*|/(?=/)");
  private static final Pattern CUSTOM_METHOD = Pattern.compile(":[^/:]+/?$");
  private static final Comparator<Operation> BY_REPEATS =
      Comparator.comparingInt(OperationMatcher::rankRepeats).thenComparingInt(other -> other.retry().maxRetries());

  private OperationMatcher() {}

  /** Returns the best match under any base URL. A write only gets the repeats that all matches allow. */
  static Optional<Operation> select(Contract contract, HttpRequest request, String baseUrl) {
    if (contract.operations().isEmpty()) {
      return Optional.empty();
    }
    String path = request.uri().getRawPath();
    String base = baseUrl == null ? contract.endpoint() : baseUrl;
    String ownBase = base == null ? "" : readBasePath(URI.create(base));
    Optional<Operation> exact = select(contract, request.method(), path, ownBase);
    Optional<String> endpointPath = findEndpointPath(contract, request.uri());
    if (endpointPath.isEmpty()) {
      return selectByEndings(exact, contract, request.method(), path, ownBase);
    }
    if (endpointPath.get().equals(ownBase)) {
      return exact;
    }
    Operation other = select(contract, request.method(), removeBase(path, endpointPath.get()), "").orElse(null);
    if (other == null) {
      return exact;
    }
    return Optional.of(exact.isPresent() ? limitRepeats(exact.get(), other) : limitRepeats(other, createOrdinary(contract)));
  }

  /** Away from the signed endpoint, any beginning of the path may be a gateway's or a version's prefix. */
  private static Optional<Operation> selectByEndings(
      Optional<Operation> exact, Contract contract, String method, String path, String base) {
    Map<String, Operation> byEnding = new HashMap<>();
    for (String ending : listEndings(path)) {
      select(contract, method, ending, "").ifPresent(match -> byEnding.put(ending, match));
    }
    if (byEnding.isEmpty()) {
      return exact;
    }
    Optional<Operation> best = exact.or(() -> guess(contract, method, path, base, byEnding));
    boolean isKnownRead = best.isPresent() && SAFE_METHODS.contains(method);
    Operation ordinary = createOrdinary(contract);
    Operation selected = exact.orElseGet(() -> limitRepeats(best.orElse(ordinary), ordinary));
    for (Operation match : byEnding.values()) {
      if (!isKnownRead || Boolean.FALSE.equals(match.idempotent())) {
        selected = limitRepeats(selected, match);
      }
    }
    return Optional.of(selected);
  }

  /** Returns the listed operation with most segments, unless the base URL shows a better one. */
  private static Optional<Operation> guess(
      Contract contract, String method, String path, String base, Map<String, Operation> byEnding) {
    Operation ordinary = createOrdinary(contract);
    String relativePath = removeBase(path, base);
    String endpointPath = contract.endpoint() == null ? "" : readBasePath(URI.create(contract.endpoint()));
    String belowEndpoint = removeBase(relativePath, endpointPath);
    if (!belowEndpoint.equals(relativePath)) {
      return Optional.of(byEnding.getOrDefault(belowEndpoint, ordinary));
    }
    List<Operation> others = filterByMethod(contract.otherOperations(), method);
    if (others.stream().anyMatch(other -> matches(other, relativePath))) {
      return Optional.of(ordinary);
    }
    for (String ending : listEndings(path)) {
      Operation match = byEnding.get(ending);
      if (match != null && !hasOnlyParameters(match)) {
        return Optional.of(match);
      }
      if (others.stream().anyMatch(other -> matches(other, ending) && !hasOnlyParameters(other))) {
        return Optional.of(ordinary);
      }
    }
    return Optional.empty();
  }

  /** Returns an operation that only carries the contract's settings. */
  static Operation createOrdinary(Contract contract) {
    return new Operation(null, null, null, null, contract.retry(), contract.timeouts());
  }

  private static List<Operation> filterByMethod(List<Operation> operations, String method) {
    return operations.stream().filter(operation -> operation.method() == null || operation.method().equals(method)).toList();
  }

  private static String removeBase(String path, String base) {
    return (path + "/").startsWith(base + "/") ? path.substring(base.length()) : path;
  }

  /** Returns the signed endpoint's path if the URI lies below it. Without a path, only the host can tell. */
  private static Optional<String> findEndpointPath(Contract contract, URI uri) {
    if (contract.endpoint() == null) {
      return Optional.empty();
    }
    URI endpoint = URI.create(contract.endpoint());
    String path = readBasePath(endpoint);
    boolean isBelow = path.isEmpty()
        ? uri.getRawAuthority().equals(endpoint.getRawAuthority())
        : (uri.getRawPath() + "/").startsWith(path + "/");
    return isBelow ? Optional.of(path) : Optional.empty();
  }

  /** A path such as /{id} fits the end of every URL. */
  private static boolean hasOnlyParameters(Operation operation) {
    return operation.path().pattern().replace("[^/]+", "").matches("(\\\\[QE]|[/?])*");
  }

  /** The longest comes first. */
  private static List<String> listEndings(String path) {
    List<String> endings = new ArrayList<>();
    for (int slash = path.indexOf('/'); slash >= 0 && slash < path.length() - 1; slash = path.indexOf('/', slash + 1)) {
      endings.add(path.substring(slash));
    }
    return endings;
  }

  private static String readBasePath(URI base) {
    String path = base.getRawPath();
    return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
  }

  /** Returns the operation with only those repeats that the other one allows too. */
  private static Operation limitRepeats(Operation operation, Operation other) {
    Contract.Retry wanted = operation.retry();
    Contract.Retry allowed = other.retry();
    var retry = new Contract.Retry(
        Math.min(wanted.maxRetries(), allowed.maxRetries()),
        wanted.delaysMs(),
        wanted.jitter(),
        wanted.onStatuses().stream().filter(allowed.onStatuses()::contains).toList(),
        wanted.onNetworkErrors() && allowed.onNetworkErrors());
    Boolean idempotent = operation.idempotent();
    if (Boolean.TRUE.equals(idempotent) || Boolean.FALSE.equals(other.idempotent())) {
      idempotent = other.idempotent();
    }
    return new Operation(operation.name(), operation.method(), idempotent, operation.path(), retry, operation.timeouts());
  }

  static Optional<Operation> select(Contract contract, String method, String fullPath, String basePath) {
    String base = basePath.endsWith("/") ? basePath.substring(0, basePath.length() - 1) : basePath;
    String path = removeBase(fullPath, base);
    List<Operation> operations = filterByMethod(contract.operations(), method);
    List<Operation> candidates = new ArrayList<>();
    Operation first = operations.stream().filter(operation -> matches(operation, path)).findFirst().orElse(null);
    if (first != null) {
      operations.stream().filter(operation -> isSameRoute(operation, first)).forEach(candidates::add);
      // /orders/7:refund matches /orders/{id}, but may be an operation that isn't listed.
      String resourcePath = CUSTOM_METHOD.matcher(path).replaceFirst("");
      if (!SAFE_METHODS.contains(method) && !resourcePath.equals(path) && matches(first, resourcePath)) {
        candidates.add(
            new Operation(first.name(), first.method(), null, first.path(), contract.retry(), first.timeouts()));
      }
    } else {
      operations.stream().filter(other -> isNeverRepeated(other) && resembles(other, path)).forEach(candidates::add);
    }
    if (!path.equals(fullPath)) {
      operations.stream()
          .filter(operation -> isNeverRepeated(operation) && namesBasePath(operation, fullPath))
          .forEach(candidates::add);
    }
    return candidates.stream().sorted(BY_REPEATS).findFirst();
  }

  private static boolean matches(Operation operation, String path) {
    return operation.path().matcher(path).matches();
  }

  /** Many servers ignore letter case, doubled slashes, and parameters such as ;jsessionid=1. */
  private static boolean resembles(Operation operation, String path) {
    String plainPath = IGNORED_IN_PATH.matcher(path).replaceAll("");
    return Pattern.compile(operation.path().pattern(), Pattern.CASE_INSENSITIVE).matcher(plainPath).matches();
  }

  private static boolean isSameRoute(Operation operation, Operation other) {
    return Objects.equals(operation.method(), other.method())
        && operation.path().pattern().equals(other.path().pattern());
  }

  static boolean isNeverRepeated(Operation operation) {
    return Boolean.FALSE.equals(operation.idempotent()) || operation.retry().maxRetries() == 0;
  }

  private static int rankRepeats(Operation operation) {
    if (isNeverRepeated(operation)) {
      return 0;
    }
    return operation.idempotent() == null ? 1 : 2;
  }

  /** Whether the operation's path repeats that of the endpoint. A parameter in its place would match any text. */
  private static boolean namesBasePath(Operation operation, String fullPath) {
    return matches(operation, fullPath) && !matches(operation, "/_" + fullPath.substring(1));
  }
}
