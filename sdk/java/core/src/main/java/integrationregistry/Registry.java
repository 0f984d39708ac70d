package integrationregistry;

/** The source of live settings. Create one per process; it is safe to share between threads. */
public sealed interface Registry extends AutoCloseable permits LiveRegistry, OfflineRegistry {
  /** The URL may be null in the mode off. */
  static RegistryBuilder builder(String url) {
    return new RegistryBuilder(url);
  }

  /** Returns an integration. The first call for a name waits for its settings, for five seconds by default. */
  Integration integration(String name);

  /** Sends a last report within two seconds, and stops following the settings. Clients keep the current ones. */
  @Override
  void close();
}
