package integrationregistry;

import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Notices a library above the SDK that repeats calls itself, which multiplies the attempts. It warns once. */
final class RetryDetector {
  private static final Logger LOG = LoggerFactory.getLogger(Call.class);
  private static final int REMEMBERED_CALLS = 64;
  private static final long REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** When each call failed, the oldest first. */
  private final Map<String, Long> failedCalls = new LinkedHashMap<>();

  private boolean hasWarned;

  /** Warns if the request is a retry. Returns what its own retry would have in common with it, or null. */
  String inspect(HttpRequest request, Contract contract) {
    HttpHeaders headers = request.headers();
    if (!headers.firstValue("x-stainless-retry-count").orElse("0").equals("0")) {
      warn(contract, "a request has the header x-stainless-retry-count");
    }
    String keyName = Objects.requireNonNullElse(contract.idempotencyHeader(), "Idempotency-Key");
    String key = headers.firstValue(keyName).orElse("");
    // Stripe's libraries don't number their attempts, and send no key with a GET.
    if (key.isEmpty() && headers.firstValue("x-stripe-client-user-agent").isEmpty()) {
      return null;
    }
    String fingerprint = request.method() + " " + request.uri() + " " + key;
    if (hasFailedRecently(fingerprint)) {
      warn(contract, "a request that had failed came again");
    }
    return fingerprint;
  }

  synchronized void rememberFailure(String fingerprint) {
    if (failedCalls.size() >= REMEMBERED_CALLS) {
      failedCalls.remove(failedCalls.keySet().iterator().next());
    }
    failedCalls.put(fingerprint, System.nanoTime());
  }

  private synchronized boolean hasFailedRecently(String fingerprint) {
    Long failedAt = failedCalls.get(fingerprint);
    return failedAt != null && System.nanoTime() - failedAt < REMEMBERED_NANOS;
  }

  private synchronized void warn(Contract contract, String sign) {
    if (!hasWarned) {
      hasWarned = true;
      String advice = "This multiplies the attempts that the settings allow: switch its retries off";
      LOG.warn("{}: the client retries by itself ({}). {}", contract.name(), sign, advice);
    }
  }
}
