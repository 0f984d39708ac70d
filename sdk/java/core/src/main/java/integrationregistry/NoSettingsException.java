package integrationregistry;

/** There are no settings for an integration, a contract or a topic. The message says why. */
public final class NoSettingsException extends IllegalStateException {
  NoSettingsException(String message) {
    super(message);
  }
}
