package integrationregistry;

import java.io.IOException;
import java.net.http.HttpResponse;

/** The registry responded with an unexpected status. */
final class StatusException extends IOException {
  private static final long UNAUTHORIZED_WAIT_MS = 300_000;
  final int status;
  private final long retryAfterMs;

  StatusException(HttpResponse<?> response) {
    super(response.statusCode() + ": " + describe(response.statusCode()));
    status = response.statusCode();
    retryAfterMs = isUnauthorized(status) ? UNAUTHORIZED_WAIT_MS : Backoff.retryAfterMs(response.headers()).orElse(0L);
  }

  static boolean isUnauthorized(int status) {
    return status == 401 || status == 403;
  }

  /** Returns how long the registry wants to be left alone after an error. */
  static long requestedWaitMs(Exception error) {
    return error instanceof StatusException refusal ? refusal.retryAfterMs : 0;
  }

  private static String describe(int status) {
    return switch (status) {
      case 301, 302, 303, 307, 308 -> "redirects are not followed; check the registry's URL";
      case 401 -> "the registry refuses the token";
      case 403 -> "this token may not read live settings";
      case 404 -> "this token can't read an integration of that name";
      default -> "the request failed";
    };
  }
}
