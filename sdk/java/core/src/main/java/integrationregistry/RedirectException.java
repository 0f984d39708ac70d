package integrationregistry;

import java.io.IOException;

/** The provider sent a redirect that the client doesn't follow. */
public final class RedirectException extends IOException {
  RedirectException(int status, String reason) {
    super("the provider's redirect with " + status + " is not followed: " + reason);
  }
}
