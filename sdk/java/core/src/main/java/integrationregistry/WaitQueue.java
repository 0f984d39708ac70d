package integrationregistry;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The calls that wait for a limit. Only the first asks the gate, so that no later call takes its room. */
final class WaitQueue {
  private final Gate gate;
  /** Each ticket is completed when it becomes the first. */
  private final Set<CompletableFuture<Void>> tickets = new LinkedHashSet<>();
  /** When the first call asks again, as a value of System.nanoTime(). */
  private long roomAt;

  WaitQueue(Gate gate) {
    this.gate = gate;
  }

  /** Without a permit, the ticket is in the queue until {@link #leave}. Ask again after the wait or at its turn. */
  synchronized Gate.Admission enter(CompletableFuture<Void> ticket, long deadline, boolean isRetry)
      throws CircuitOpenException, LimitReachedException {
    long now = System.nanoTime();
    boolean isFirst = tickets.isEmpty() || tickets.iterator().next() == ticket;
    boolean isLate = tickets.contains(ticket) && deadline - now <= 0;
    if (!isLate && (isFirst || !gate.letsCallsWait())) {
      Gate.Admission admission = gate.enter(deadline, isRetry);
      if (admission.permit() != null) {
        return admission;
      }
      roomAt = now + admission.waitNanos();
    }
    long roomInNanos = Math.max(0, roomAt - now);
    if (roomInNanos >= deadline - now) {
      throw gate.buildWaitError(Duration.ofNanos(roomInNanos));
    }
    tickets.add(ticket);
    return new Gate.Admission(null, isFirst ? roomInNanos : deadline - now);
  }

  void leave(CompletableFuture<Void> ticket) {
    CompletableFuture<Void> nextTicket;
    synchronized (this) {
      if (tickets.isEmpty()) {
        return;
      }
      boolean wasFirst = tickets.iterator().next() == ticket;
      tickets.remove(ticket);
      if (!wasFirst || tickets.isEmpty()) {
        return;
      }
      nextTicket = tickets.iterator().next();
    }
    nextTicket.complete(null);
  }
}
