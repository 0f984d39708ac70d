package integrationregistry;

import java.io.IOException;

/** The circuit breaker is open, so nothing was sent. */
public final class CircuitOpenException extends IOException {
  CircuitOpenException(String contract) {
    super(contract + ": the circuit breaker is open; the request was not sent");
  }
}
