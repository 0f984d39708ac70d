package integrationregistry;

import com.fasterxml.jackson.databind.JsonNode;
import integrationregistry.Contract.Limit;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * This process's part of the limits that all instances of a system have together. The registry grants calls that may
 * be sent at once. Without a grant, calls are paced by the last share. The gate's lock guards it.
 */
final class Share {
  private static final int MILLION = 1_000_000;
  private static final double NEVER = Double.POSITIVE_INFINITY;
  /** Applies if the registry doesn't answer the first report. */
  private static final double STARTING_SHARE = 0.05;
  /** A paced process can save up the calls of this time. */
  private static final double SAVED_S = 6;
  private static final int MIN_CREDIT = 2;
  /** How long calls wait for the registry to grant more. */
  private static final double PATIENCE_S = 1;
  private static final double POLL_S = 0.01;
  /** A waiting call asks again after this time, because the share may have grown. */
  private static final double RECHECK_S = 1;

  /** What prevents a call. While {@code isAsking}, the call waits whatever the limit's action is. */
  record Shortage(Limit limit, double waitS, boolean isAsking) {
    long waitNanos() {
      return (long) Math.ceil(waitS * 1e9);
    }
  }

  private Integer sharePpm;
  private double callsPerSecond;
  private long demand;
  private long sent;
  private long reportedSent;
  // The values of `sent` at which the grant ends, more is asked for, and the part of the quota ends.
  private double grantEnd;
  private double askFrom;
  private double quotaEnd = NEVER;
  private double validUntil = -NEVER;
  private double quotaReturnsAt = -NEVER;
  private double askedAt = NEVER;
  private boolean isAsking;
  private double credit = MIN_CREDIT;
  private double creditAt = NEVER;

  /** Returns whether to send a report now, to get another grant. True once for each answer. */
  boolean shouldAsk() {
    if (sent < askFrom || askedAt != NEVER) {
      return false;
    }
    askedAt = nowS();
    return true;
  }

  /** Returns what prevents a call now, or null. */
  Shortage check(List<Limit> limits, long callsInSecond, Duration total) {
    double now = nowS();
    demand += isAsking ? 0 : 1;
    Limit quota = find(limits, "daily_quota");
    Limit limit = limits.stream()
        .filter(candidate -> candidate != quota || sharePpm == null)
        .min(Comparator.comparingDouble(Share::computeCallsPerSecond))
        .orElse(quota);
    boolean isGranted = sent < grantEnd;
    boolean isUnanswered = now >= askedAt + Math.min(PATIENCE_S, total.toMillis() / 2e3);
    isAsking = !isGranted && askFrom != NEVER && !isUnanswered;
    if (isAsking) {
      return new Shortage(limit, POLL_S, true);
    }
    boolean isRefused = !isGranted && now < validUntil && !isUnanswered;
    boolean isSpent = isRefused ? now < quotaReturnsAt : !isGranted && sent >= quotaEnd;
    if (quota != null && isSpent) {
      return new Shortage(quota, Math.max(RECHECK_S, quotaReturnsAt - now), false);
    }
    if (isRefused) {
      return new Shortage(limit, RECHECK_S, false);
    }
    if (limit == quota && sharePpm != null) {
      return null;
    }
    // Calls that can wait keep the pace, or they would use up the minute at once and then wait too long.
    double waitS = computePaceS(limit, now);
    if (waitS > 0 && (!isGranted || limit.action() == Contract.LimitAction.WAIT)) {
      return new Shortage(limit, waitS, false);
    }
    Limit burst = find(limits, "burst_per_second");
    double allowedCalls = burst == null ? NEVER : Math.max(Math.max(1, callsPerSecond), burst.calls() * getPart());
    if (callsInSecond < allowedCalls) {
      return null;
    }
    // While the fleet has room, a small share is about to grow.
    isAsking = callsPerSecond > 0 && allowedCalls < burst.calls() / 2.0;
    return new Shortage(burst, 1 / allowedCalls, isAsking);
  }

  void take() {
    sent++;
    credit = Math.max(0, credit - 1);
  }

  /** Returns the contract's entry in {@code shares}. */
  Map<String, Object> report(List<Limit> limits) {
    reportedSent = sent;
    Limit quota = find(limits, "daily_quota");
    var report = new HashMap<String, Object>(Map.of("demand", demand, "sent", sent));
    report.put("share_ppm", sharePpm);
    report.put("daily_quota", quota == null ? null : quota.calls());
    if (quota != null && quota.timeZone() != null) {
      report.put("quota_time_zone", quota.timeZone());
    }
    report.put("calls_per_minute", limits.stream()
        .filter(limit -> limit != quota)
        .map(limit -> limit.calls() * 60 / limit.window().toSeconds())
        .min(Long::compare)
        .orElse(null));
    return report;
  }

  /** Uses the answer to the last report. An invalid one is ignored. */
  void accept(JsonNode answer) {
    double share = read(answer, "share_ppm", NEVER);
    if (share > MILLION) {
      return;
    }
    double now = nowS();
    double calls = read(answer, "calls", 0);
    sharePpm = (int) share;
    callsPerSecond = read(answer, "calls_per_second", 0);
    grantEnd = reportedSent + calls;
    askFrom = answer.path("has_more").booleanValue() ? reportedSent + calls / 2 : NEVER;
    quotaEnd = reportedSent + read(answer, "daily_calls", NEVER);
    validUntil = answer.hasNonNull("calls") ? now + 3 * read(answer, "report_within_s", 0) : now;
    quotaReturnsAt = now + read(answer, "quota_returns_in_s", 0);
    askedAt = NEVER;
  }

  private double getPart() {
    return sharePpm == null ? STARTING_SHARE : (double) sharePpm / MILLION;
  }

  /** Returns 0 if the pace allows a call now, or else the seconds after which to ask again. */
  private double computePaceS(Limit limit, double now) {
    double pace = computeCallsPerSecond(limit) * getPart();
    double capacity = Math.max(Math.max(MIN_CREDIT, callsPerSecond), pace * SAVED_S);
    credit = Math.min(capacity, credit + Math.max(0, now - creditAt) * pace);
    creditAt = now;
    return credit >= 1 ? 0 : Math.min(RECHECK_S, (1 - credit) / pace);
  }

  private static double computeCallsPerSecond(Limit limit) {
    return (double) limit.calls() / limit.window().toSeconds();
  }

  private static Limit find(List<Limit> limits, String name) {
    return limits.stream().filter(limit -> limit.name().equals(name)).findAny().orElse(null);
  }

  private static double read(JsonNode answer, String name, double fallback) {
    JsonNode number = answer.path(name);
    return number.isIntegralNumber() && number.doubleValue() >= 0 ? number.doubleValue() : fallback;
  }

  private static double nowS() {
    return System.nanoTime() / 1e9;
  }
}
