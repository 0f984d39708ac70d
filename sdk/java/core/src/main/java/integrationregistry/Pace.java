package integrationregistry;

/** Spreads calls evenly over time. A call without credit is a debt, which a part of the new credit repays. */
final class Pace {
  static final int MIN_CREDIT = 2;
  /** A process can save up the calls of this time. */
  private static final double SAVED_S = 6;
  /** A burst may be ahead of the pace by the calls of this time. */
  private static final double ADVANCE_S = 5;
  /** Up to this many calls, the advance follows the whole limit instead of the process's part. */
  private static final int SMALL_BURST = 15;
  private static final double REPAID_PART = 0.4;
  private static final double SETTLING_S = 5;

  private double callsPerSecond;
  private double credit = MIN_CREDIT;
  private double debt;
  private double maxDebt;
  private double startedAt = Double.POSITIVE_INFINITY;
  private double refilledAt = Double.POSITIVE_INFINITY;
  private boolean allowsAdvance = true;

  void refill(double limitPerSecond, double part, double minCapacity, double now) {
    callsPerSecond = limitPerSecond * part;
    maxDebt = Math.max(callsPerSecond * ADVANCE_S, Math.min(SMALL_BURST, limitPerSecond * ADVANCE_S));
    double newCredit = Math.max(0, now - refilledAt) * callsPerSecond;
    refilledAt = now;
    startedAt = Math.min(startedAt, now);
    double repayment = Math.min(debt, newCredit * REPAID_PART);
    debt -= repayment;
    double capacity = Math.max(Math.max(MIN_CREDIT, minCapacity), callsPerSecond * SAVED_S);
    credit = Math.min(capacity, credit + newCredit - repayment);
    if (debt == 0 && credit >= Math.max(MIN_CREDIT, callsPerSecond)) {
      allowsAdvance = true;
    }
  }

  /** False from the end of a large burst until the process calls more slowly than its pace. */
  boolean allowsAdvance() {
    return allowsAdvance;
  }

  /** Whether it allows less than one call in this time. The share of a new process is still growing. */
  boolean isTooSlow(double totalS) {
    return callsPerSecond * totalS < 1 && refilledAt - startedAt >= SETTLING_S;
  }

  double computeWaitS() {
    if (credit >= 1) {
      return 0;
    }
    return Math.max(0.001, (1 - credit) / callsPerSecond);
  }

  void take() {
    credit = Math.max(0, credit - 1);
  }

  /** Gets the credit for one call in advance. */
  void borrow() {
    if (debt == 0) {
      debt = MIN_CREDIT; // a burst also repays the credit that it began with
    }
    debt = Math.min(maxDebt, debt + 1 - credit);
    credit = 1;
    if (debt == maxDebt) {
      allowsAdvance = false;
    }
  }
}
