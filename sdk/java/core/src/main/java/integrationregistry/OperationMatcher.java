package integrationregistry;

import integrationregistry.Contract.Operation;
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
