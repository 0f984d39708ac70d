package integrationregistry;

import integrationregistry.Contract.Operation;
import java.net.URI;
import java.net.http.HttpRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Finds the operation whose settings a call gets. */
final class OperationMatcher {
  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS");
  private static final Pattern CUSTOM_METHOD = Pattern.compile(":[^/:]+/?$");
  private static final Comparator<Operation> BY_REPEATS =
      Comparator.comparingInt(OperationMatcher::rankRepeats).thenComparingInt(other -> other.retry().maxRetries());

  private OperationMatcher() {}

  /** Returns the timeouts of the best match under any base URL, and only the repeats that all matches allow. */
  static Optional<Operation> select(Contract contract, HttpRequest request, String baseUrl) {
    if (contract.operations().isEmpty()) {
      return Optional.empty();
    }
    String path = request.uri().getRawPath();
    String base = baseUrl == null ? contract.endpoint() : baseUrl;
    String ownBase = base == null ? "" : readBasePath(URI.create(base));
    Optional<Operation> selected = select(contract, request.method(), path, ownBase);
    Optional<String> endpointPath = findEndpointPath(contract, request.uri());
    if (endpointPath.equals(Optional.of(ownBase))) {
      return selected;
    }
    for (String prefix : endpointPath.map(List::of).orElseGet(() -> listPrefixes(path))) {
      Operation other = select(contract, request.method(), path.substring(prefix.length()), "").orElse(null);
      if (other == null) {
        continue;
      }
      boolean fitsAnything = endpointPath.isEmpty() && hasOnlyParameters(other);
      boolean isBest = selected.isEmpty() && !fitsAnything;
      Operation current = selected.orElse(
          new Operation(other.name(), other.method(), null, other.path(), contract.retry(), contract.timeouts()));
      selected = Optional.of(isBest ? limitRepeats(other, current) : limitRepeats(current, other));
    }
    return selected;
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

  /** Away from the signed endpoint, any beginning of the path may be a gateway's or a version's prefix. */
  private static List<String> listPrefixes(String path) {
    List<String> bases = new ArrayList<>();
    for (int slash = path.indexOf('/'); slash >= 0 && slash < path.length() - 1; slash = path.indexOf('/', slash + 1)) {
      bases.add(path.substring(0, slash));
    }
    return bases;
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
    String path = (fullPath + "/").startsWith(base + "/") ? fullPath.substring(base.length()) : fullPath;
    List<Operation> operations = contract.operations().stream()
        .filter(operation -> operation.method() == null || operation.method().equals(method))
        .toList();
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

  private static boolean isSameRoute(Operation operation, Operation other) {
    return Objects.equals(operation.method(), other.method())
        && operation.path().pattern().equals(other.path().pattern());
  }

  private static boolean isNeverRepeated(Operation operation) {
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
