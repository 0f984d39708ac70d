package integrationregistry;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The calls of one contract whose bodies haven't ended. It never calls a body while it holds its lock. */
final class OpenBodies {
  private static final int MAX_UNREAD = 1_000;
  private static final int MAX_BEGUN = 10_000;

  private final Set<BodyProgress> unread = new LinkedHashSet<>();
  private final Set<BodyProgress> begun = new HashSet<>();

  synchronized void addUnread(BodyProgress body) {
    unread.add(body);
  }

  /** A body beyond the limit is not the oldest, and is still counted when it ends. */
  synchronized void addBegun(BodyProgress body) {
    unread.remove(body);
    if (begun.size() < MAX_BEGUN) {
      begun.add(body);
    }
  }

  synchronized void remove(BodyProgress body) {
    unread.remove(body);
    begun.remove(body);
  }

  /** Counts the oldest unread body if there are too many. */
  void trim() {
    BodyProgress surplus = takeSurplus();
    if (surplus != null) {
      surplus.review(true);
    }
  }

  /** Counts the bodies that nobody reads. Returns the age of the oldest call that is being read, in nanoseconds. */
  long review(boolean isLast) {
    long longestNanos = 0;
    for (BodyProgress body : listAll()) {
      longestNanos = Math.max(longestNanos, body.review(isLast));
    }
    return longestNanos;
  }

  private synchronized BodyProgress takeSurplus() {
    if (unread.size() <= MAX_UNREAD) {
      return null;
    }
    BodyProgress oldest = unread.iterator().next();
    unread.remove(oldest);
    return oldest;
  }

  private synchronized List<BodyProgress> listAll() {
    var bodies = new ArrayList<>(unread);
    bodies.addAll(begun);
    return bodies;
  }
}
