package integrationregistry;

import java.time.Duration;
import java.time.Instant;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Ends an override on time while the settings can't be read. As long as the registry answers, it decides. */
final class OverrideEnd {
  private static final Logger LOG = LoggerFactory.getLogger(Follower.class);
  /** A registry that doesn't confirm an expired override within this time counts as unreachable. */
  private static final int ANSWER_MS = 1_500;

  /** When the override of a release ends, and the settings that follow it. */
  record Plan(Instant publishedAt, Instant expiresAt, Settings afterwards) {}

  final Schedule schedule;
  private final Integration integration;
  private final LongSupplier clockMs;
  private final Runnable readSoon;
  private Settings served;
  private Plan plan;
  private long endsAtMs;
  private boolean isCutOff = true;
  private boolean isConfirmedPastEnd;
  /** Null unless the registry was asked about an expired override. */
  private Long answerDueAtMs;

  OverrideEnd(Integration integration, LongSupplier clockMs, Runnable readSoon) {
    this.integration = integration;
    this.clockMs = clockMs;
    this.readSoon = readSoon;
    schedule = new Schedule(this::endIfDue, clockMs);
  }

  /** Applies a release, whose plan may be null. The offset is how far the registry's clock is ahead of this one. */
  synchronized void apply(Settings settings, Plan newPlan, Duration clockOffset) {
    served = settings;
    plan = newPlan;
    integration.apply(settings);
    if (plan != null) {
      Instant now = Instant.now().plus(clockOffset);
      setRegistryTime(now.isBefore(plan.publishedAt) ? plan.publishedAt : now);
    }
  }

  /** Uses the signed values until the registry or the cache has the same release. */
  synchronized void setAside() {
    if (plan != null) {
      integration.apply(plan.afterwards);
    }
  }

  synchronized void resume(Duration clockOffset) {
    if (integration.settings() != served) {
      apply(served, plan, clockOffset);
    }
  }

  /** Notes that the registry serves the release in use. Its time is null if the answer had none. */
  synchronized void confirm(Instant registryTime) {
    isCutOff = false;
    answerDueAtMs = null;
    if (plan == null) {
      return;
    }
    if (registryTime != null) {
      setRegistryTime(registryTime);
    }
    isConfirmedPastEnd = clockMs.getAsLong() >= endsAtMs;
    if (integration.settings() != served) {
      integration.apply(served);
      LOG.info("{}: the registry still serves the override, so it applies again", integration.name());
    }
    endIfDue();
  }

  synchronized void markCutOff() {
    isCutOff = true;
    endIfDue();
  }

  private void setRegistryTime(Instant now) {
    endsAtMs = clockMs.getAsLong() + Duration.between(now, plan.expiresAt).toMillis();
  }

  private synchronized void endIfDue() {
    if (plan == null || integration.settings() != served) {
      return;
    }
    long nowMs = clockMs.getAsLong();
    if (nowMs < endsAtMs) {
      schedule.runWithin(endsAtMs - nowMs);
    } else if (isCutOff || (answerDueAtMs != null && nowMs >= answerDueAtMs)) {
      integration.apply(plan.afterwards);
      LOG.warn("{}: the override has expired while the settings can't be read, so it has ended", integration.name());
    } else if (!isConfirmedPastEnd) {
      if (answerDueAtMs == null) {
        answerDueAtMs = nowMs + ANSWER_MS;
        readSoon.run();
      }
      schedule.runWithin(answerDueAtMs - nowMs);
    }
  }
}
