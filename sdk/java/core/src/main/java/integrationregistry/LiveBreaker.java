package integrationregistry;

import integrationregistry.Integration.BreakerState;
import integrationregistry.internal.Libraries;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreaker.State;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** A resilience4j circuit breaker that is replaced when its rules change. The gate's lock guards it. */
final class LiveBreaker {
  private static final Duration NEVER_SLOW = Duration.ofDays(2);
  private static final Exception FAILURE = new IOException("the attempt failed");
  /** With resilience4j 1, a changed breaker that is open starts its wait again. */
  private static final boolean CAN_OPEN_UNTIL = Libraries.hasMethod(CircuitBreaker.class, "transitionToOpenStateUntil");

  /** Also the permit for an attempt, whose result only counts while this object is the current one. */
  record Status(BreakerState state, Instant since) {}

  private final String name;
  private final CircuitBreakerRegistry registry;
  private final Runnable onChange;
  private Contract.Breaker rules;
  private CircuitBreaker breaker;
  private int passedTrials;
  private Triggers triggers;
  private Status status = new Status(BreakerState.CLOSED, Instant.now());

  LiveBreaker(String name, CircuitBreakerRegistry registry, Runnable onChange) {
    this.name = name;
    this.registry = registry;
    this.onChange = onChange;
  }

  /** Applies rules, or null for none. An open breaker stays open; the counts of a closed one start again. */
  void configure(Contract.Breaker next) {
    if (Objects.equals(rules, next)) {
      return;
    }
    Status oldStatus = status();
    rules = next;
    registry.remove(name);
    breaker = next == null ? null : create(oldStatus);
    begin(new Status(oldStatus.state, oldStatus.since));
    status();
  }

  /** Returns a permit, or null if the attempt is rejected. */
  Status admit() {
    boolean isAdmitted = breaker == null || breaker.tryAcquirePermission();
    Status current = status();
    return isAdmitted ? current : null;
  }

  boolean isTrial(Status permit) {
    return permit == status && permit.state == BreakerState.HALF_OPEN;
  }

  int openSeconds() {
    return rules.openSeconds();
  }

  void cancel(Status permit) {
    if (breaker != null && permit == status) {
      breaker.releasePermission();
    }
  }

  void record(Status permit, boolean failed, long nanos) {
    if (breaker == null || permit != status) {
      return;
    }
    boolean opens = permit.state == BreakerState.HALF_OPEN
        ? failed || triggers.isSlow(nanos)
        : permit.state == BreakerState.CLOSED && triggers.record(failed, nanos);
    if (failed) {
      breaker.onError(nanos, TimeUnit.NANOSECONDS, FAILURE);
    } else {
      recordSuccess(nanos);
    }
    // resilience4j would judge the trials by their failure rate, and doesn't count failures in a row.
    if (opens && breaker.getState() != State.OPEN) {
      breaker.transitionToOpenState();
    }
    status();
  }

  /** resilience4j closes after minimumCalls trials, so it only hears of that many once all trials have passed. */
  private void recordSuccess(long nanos) {
    if (status.state == BreakerState.HALF_OPEN) {
      passedTrials++;
      if (passedTrials >= getMinimumCalls() && passedTrials < rules.halfOpenCalls()) {
        return;
      }
    }
    breaker.onSuccess(nanos, TimeUnit.NANOSECONDS);
  }

  Status status() {
    BreakerState state = switch (breaker == null ? State.CLOSED : breaker.getState()) {
      case CLOSED -> BreakerState.CLOSED;
      case OPEN -> BreakerState.OPEN;
      case HALF_OPEN -> BreakerState.HALF_OPEN;
      case FORCED_OPEN -> BreakerState.FORCED_OPEN;
      case DISABLED, METRICS_ONLY -> BreakerState.FORCED_CLOSED;
    };
    if (state != status.state) {
      begin(new Status(state, Instant.now()));
      onChange.run();
    }
    return status;
  }

  private void begin(Status next) {
    status = next;
    passedTrials = 0;
    triggers = rules == null ? null : new Triggers(rules);
  }

  /** The failure rate of resilience4j can't be turned off, but it has no effect before this number of calls. */
  private int getMinimumCalls() {
    return rules.failurePercent() == 0 ? Integer.MAX_VALUE : rules.minimumCalls();
  }

  private CircuitBreaker create(Status oldStatus) {
    CircuitBreaker newBreaker = registry.circuitBreaker(name, CircuitBreakerConfig.custom()
        .slidingWindowType(CircuitBreakerConfig.SlidingWindowType.TIME_BASED)
        .slidingWindowSize(rules.windowSeconds())
        .minimumNumberOfCalls(getMinimumCalls())
        .failureRateThreshold(rules.failurePercent() == 0 ? 100 : rules.failurePercent())
        .waitDurationInOpenState(Duration.ofSeconds(rules.openSeconds()))
        .automaticTransitionFromOpenToHalfOpenEnabled(true)
        .permittedNumberOfCallsInHalfOpenState(rules.halfOpenCalls())
        .slowCallDurationThreshold(NEVER_SLOW)
        .build());
    if (rules.forced() == Contract.Forced.OPEN) {
      newBreaker.transitionToForcedOpenState();
    } else if (rules.forced() == Contract.Forced.CLOSED) {
      newBreaker.transitionToDisabledState();
    } else if (oldStatus.state == BreakerState.OPEN && !CAN_OPEN_UNTIL) {
      newBreaker.transitionToOpenState();
    } else if (oldStatus.state == BreakerState.OPEN) {
      newBreaker.transitionToOpenStateUntil(oldStatus.since.plusSeconds(rules.openSeconds()));
    } else if (oldStatus.state == BreakerState.HALF_OPEN) {
      newBreaker.transitionToOpenState();
      newBreaker.transitionToHalfOpenState();
    }
    return newBreaker;
  }
}
