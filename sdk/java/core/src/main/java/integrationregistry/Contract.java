package integrationregistry;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** How a consumer calls a provider. The endpoint, the idempotency header and the breaker may be null. */
public record Contract(
    String name,
    String endpoint,
    boolean idempotent,
    String idempotencyHeader,
    Retry retry,
    Breaker breaker,
    List<Limit> limits,
    Timeouts timeouts,
    List<ErrorRow> errors) {

  public record Retry(
      int maxRetries, List<Integer> delaysMs, Jitter jitter, List<Integer> onStatuses, boolean onNetworkErrors) {}

  /** The rules of a circuit breaker. {@code forced} is null unless an override sets it. */
  public record Breaker(
      int failurePercent, int windowSeconds, int minimumCalls, int openSeconds, int halfOpenCalls, Forced forced) {}

  public record Limit(String name, long calls, Duration window, LimitAction action) {}

  public record Timeouts(Duration connect, Duration read, Duration attempt, Duration total) {}

  /** A row of the error table, for statuses such as 404, 502/503, 500-504 or 5xx. */
  public record ErrorRow(String status, String code, ErrorAction action) {
    boolean covers(String actual) {
      String[] range = status.split("-");
      if (range.length == 2) {
        return range[0].compareTo(actual) <= 0 && actual.compareTo(range[1]) <= 0;
      }
      return List.of(status.split("/")).contains(actual) || status.equals(actual.charAt(0) + "xx");
    }
  }

  public enum Jitter { FULL, EQUAL, NONE }

  public enum Forced { OPEN, CLOSED }

  public enum LimitAction { REJECT_WITH_RETRY_AFTER, REJECT_IMMEDIATELY, REJECT_AND_CONTACT_SUPPORT, WAIT }

  public enum ErrorAction {
    FIX_REQUEST,
    REFRESH_CREDENTIALS_AND_RETRY_ONCE,
    ALERT_AND_STOP,
    CHECK_RESOURCE,
    SKIP_AS_DUPLICATE,
    ESCALATE,
    BACK_OFF_RETRY_AFTER,
    RETRY_WITH_BACKOFF,
    FAIL_FAST
  }

  /** Returns the row of the error table for a status. An exact status takes precedence over a range. */
  public Optional<ErrorRow> errorFor(int status) {
    if (status < 400) {
      return Optional.empty();
    }
    String text = Integer.toString(status);
    return errors.stream()
        .filter(row -> row.status.equals(text))
        .findFirst()
        .or(() -> errors.stream().filter(row -> row.covers(text)).findFirst());
  }
}
