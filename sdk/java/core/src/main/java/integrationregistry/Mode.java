package integrationregistry;

import java.util.Arrays;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/** Whether the SDK applies settings. */
public enum Mode {
  /** Only signed settings apply. For the rest, a client behaves as it does without the SDK. */
  SIGNED,
  /** No settings apply, and the registry is never asked. */
  OFF;

  static Mode parse(String option) {
    return find(option)
        .orElseThrow(() -> new IllegalArgumentException("the mode must be signed or off, not \"" + option + "\""));
  }

  /** The option wins over REGISTRY_MODE, unless the operator sets that to off. Both may be null. */
  static Mode select(String option, String variable) {
    Mode ofVariable = find(variable).orElse(SIGNED);
    return option == null || ofVariable == OFF ? ofVariable : parse(option);
  }

  static void warnIfUnknown(String variable) {
    if (variable != null && !variable.isBlank() && find(variable).isEmpty()) {
      LoggerFactory.getLogger(Mode.class).warn("REGISTRY_MODE is ignored: \"{}\" is not signed or off", variable);
    }
  }

  private static Optional<Mode> find(String text) {
    String name = String.valueOf(text).strip();
    return Arrays.stream(values()).filter(mode -> mode.name().equalsIgnoreCase(name)).findFirst();
  }
}
