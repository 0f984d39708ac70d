package integrationregistry;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the settings of one integration up to date. */
final class Follower {
  private static final Logger LOG = LoggerFactory.getLogger(Follower.class);
  private static final int MIN_POLL_MS = 24_000;
  private static final int MAX_POLL_MS = 36_000;
  private static final int MIN_GAP_MS = 500;
  private static final int HINT_SPREAD_MS = 100;
  private static final int MAX_CLOCK_DRIFT_S = 2;

  /** The folders and the pinned keys may be null. */
  record Options(
      String instance, Path bootstrapDir, Path cacheDir, Map<String, String> pinnedKeys, LongSupplier clockMs) {}

  final Integration integration;
  final Schedule schedule;
  final OverrideEnd overrideEnd;
  /** Opens when the registry was asked once, or the start has waited long enough. */
  final CountDownLatch ready = new CountDownLatch(1);
  /** The registry only accepts reports about integrations that it serves to the token. */
  volatile boolean isServed;
  /** Whether the registry has ever answered that it serves nothing of this name. */
  volatile boolean wasUnknown;

  private final Remote remote;
  private final Options options;
  private final Backoff backoff = new Backoff();
  private Map<String, String> keys;
  private volatile String etag;
  private boolean isRetired;
  private String origin;
  private StoredRelease inUse;
  private String savedFingerprint = "";
  private boolean cacheAwaitsToken;
  private boolean isConfirmed;

  Follower(Integration integration, Remote remote, Options options) {
    this.integration = integration;
    this.remote = remote;
    this.options = options;
    keys = Objects.requireNonNullElse(options.pinnedKeys, Map.of());
    schedule = new Schedule(this::poll, options.clockMs);
    overrideEnd = new OverrideEnd(integration, options.clockMs, () -> schedule.runWithin(0));
    loadBootstrapFile();
    // A token from a function is only known at the first request. Until then, no environment is guessed.
    cacheAwaitsToken = options.cacheDir != null && remote.token.fingerprint().isEmpty();
    if (options.cacheDir != null && !cacheAwaitsToken) {
      loadCache();
    }
    overrideEnd.markCutOff();
  }

  /** Asks for the settings soon, unless this ETag is in use. */
  void hint(String announcedEtag) {
    if (!announcedEtag.equals(etag)) {
      schedule.runWithin(Backoff.pickBetween(0, HINT_SPREAD_MS));
    }
  }

  private void poll() throws InterruptedException {
    schedule.pause(MIN_GAP_MS);
    try {
      if (cacheAwaitsToken) {
        loadCacheWithToken();
      }
      Remote.Answer answer = remote.fetchRelease(integration.name(), etag);
      isServed = true;
      if (answer.isRetired() && !isRetired) {
        isRetired = true;
        LOG.warn("{}: the integration is retired, so stop using it. Its last settings still apply", integration.name());
      }
      Duration clockOffset = answer.time() == null ? Duration.ZERO : Duration.between(Instant.now(), answer.time());
      if (answer.release().isPresent()) {
        receive(answer.release().get(), clockOffset);
      } else if (answer.time() != null) {
        updateClockOffset(clockOffset);
      }
      if (!savedFingerprint.equals(remote.token.fingerprint())) {
        save();
      }
      overrideEnd.confirm(answer.time());
      if (!isConfirmed) {
        integration.reportSoon.run();
      }
      isConfirmed = true;
      integration.problem = null;
      integration.setRefusal(null);
      backoff.reset();
      schedule.runWithin(Backoff.pickBetween(MIN_POLL_MS, MAX_POLL_MS));
    } catch (IOException | RuntimeException e) {
      if (!wasUnknown && e instanceof StatusException refusal && refusal.status == 404) {
        wasUnknown = true;
        integration.reportSoon.run();
      }
      fail(e);
    }
    ready.countDown();
  }

  private void fail(Exception error) {
    String reason = describe(error);
    if (!reason.equals(integration.problem)) {
      String environment = inUse == null ? "" : "; they are those of " + integration.settings().environment();
      LOG.warn("{}: the settings can't be updated: {}{}", integration.name(), reason, environment);
    }
    integration.problem = reason;
    overrideEnd.markCutOff();
    long requestedMs = StatusException.requestedWaitMs(error);
    long waitMs = backoff.nextMs(requestedMs);
    if (requestedMs > 0) {
      schedule.pause(waitMs);
    }
    schedule.runWithin(waitMs);
  }

  private void updateClockOffset(Duration clockOffset) {
    if (clockOffset.minus(inUse.clockOffset()).abs().toSeconds() >= MAX_CLOCK_DRIFT_S) {
      inUse = new StoredRelease(inUse.release(), inUse.key(), clockOffset, "");
      save();
    }
  }

  private void receive(SignedRelease signedRelease, Duration clockOffset) throws IOException, InterruptedException {
    if (options.pinnedKeys == null && !keys.containsKey(signedRelease.keyId())) {
      keys = remote.fetchPublicKeys();
    }
    try {
      apply(signedRelease, keys.get(signedRelease.keyId()), clockOffset);
    } catch (IllegalArgumentException e) {
      if (signedRelease.readClaimedNumber() > 0) {
        integration.setRefusal(new Integration.Refusal(signedRelease.readClaimedNumber(), describe(e)));
      }
      throw e;
    }
    save();
  }

  private void apply(SignedRelease signedRelease, String key, Duration clockOffset) {
    signedRelease.verify(key);
    if (!signedRelease.etag().equals(etag)) {
      Settings next = SettingsParser.parseRelease(signedRelease.body(), options.instance);
      if (!next.integration().equals(integration.name())) {
        throw new IllegalArgumentException("these are the settings of " + next.integration());
      }
      if (signedRelease.origin().equals(origin)) {
        requireSuccessor(next, integration.settings());
      }
      overrideEnd.apply(next, parseOverrideEnd(signedRelease, next), clockOffset);
      LOG.info("{}: using release {} of {}", next.integration(), next.release(), next.environment());
    }
    etag = signedRelease.etag();
    origin = signedRelease.origin();
    inUse = new StoredRelease(signedRelease, key, clockOffset, "");
  }

  private OverrideEnd.Plan parseOverrideEnd(SignedRelease signedRelease, Settings served) {
    try {
      return SettingsParser.parseOverrideEnd(signedRelease.body(), options.instance, served);
    } catch (IllegalArgumentException e) {
      LOG.warn("{}: only the registry can end this override, because {}", integration.name(), describe(e));
      return null;
    }
  }

  /** A restored registry starts a higher epoch, in which lower numbers are newer. */
  private void requireSuccessor(Settings next, Settings current) {
    if (!next.environment().equals(current.environment())) {
      // A file may be of another environment than the token.
      if (isConfirmed) {
        throw new IllegalArgumentException("these are the settings of " + next.environment());
      }
    } else if (next.epoch() == current.epoch() ? next.release() <= current.release() : next.epoch() < current.epoch()) {
      throw new IllegalArgumentException(
          "release " + next.release() + " of epoch " + next.epoch() + " is not newer than the one in use");
    }
  }

  private void loadBootstrapFile() {
    Path file = options.bootstrapDir == null ? null : options.bootstrapDir.resolve(integration.name() + ".json");
    try {
      if (file != null && !Files.notExists(file)) {
        applyStored(StoredRelease.load(file));
        // The file doesn't follow releases, so its override may have been ended long before its time.
        overrideEnd.setAside();
      }
    } catch (IOException | IllegalArgumentException e) {
      warnOfUnusedFolder(options.bootstrapDir, e);
    }
  }

  private void loadCacheWithToken() {
    remote.token.value();
    cacheAwaitsToken = false;
    loadCache();
    overrideEnd.markCutOff();
  }

  private void loadCache() {
    var store = new Store(options.cacheDir, integration.name());
    try {
      StoredRelease own = store.load(remote.token.fingerprint());
      if (own == null) {
        return;
      }
      try {
        applyStored(store.findNewest(own));
      } catch (IllegalArgumentException _) {
        applyStored(own);
      }
    } catch (IOException | IllegalArgumentException e) {
      warnOfUnusedFolder(options.cacheDir, e);
    }
  }

  private void warnOfUnusedFolder(Path folder, Exception error) {
    LOG.warn("{}: the settings in {} are not used: {}", integration.name(), folder, error.toString());
  }

  private void applyStored(StoredRelease stored) {
    String key = options.pinnedKeys == null ? stored.key() : keys.get(stored.release().keyId());
    apply(stored.release(), key, stored.clockOffset());
    overrideEnd.resume(stored.clockOffset());
  }

  private void save() {
    if (options.cacheDir == null) {
      return;
    }
    savedFingerprint = remote.token.fingerprint();
    var stored = new StoredRelease(inUse.release(), inUse.key(), inUse.clockOffset(), savedFingerprint);
    try {
      new Store(options.cacheDir, integration.name()).save(stored);
    } catch (IOException e) {
      LOG.warn("{}: the settings can't be saved: {}", integration.name(), e.toString());
    }
  }

  private static String describe(Exception error) {
    return "%.500s".formatted(Objects.requireNonNullElse(error.getMessage(), error.toString()));
  }
}
