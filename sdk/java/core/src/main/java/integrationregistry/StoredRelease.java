package integrationregistry;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;

/** A release on disk with its public key and the lead of the registry's clock, in the format that all SDKs share. */
record StoredRelease(SignedRelease release, String key, Duration clockOffset, String tokenFingerprint) {
  private static final int FORMAT = 1;

  static StoredRelease load(Path file) throws IOException {
    Field content = Field.parse(Files.readString(file));
    content.get("format").number(FORMAT, FORMAT);
    var release = new SignedRelease(
        content.get("body").required().text(),
        content.get("key_id").required().text(),
        content.get("signature").required().text(),
        content.get("origin").required().text());
    Duration clockOffset = Duration.ofMillis(Math.round(content.get("clock_offset_s").value().asDouble() * 1_000));
    String fingerprint = content.get("token_fingerprint").value().asText("");
    return new StoredRelease(release, content.get("keys").get(release.keyId()).text(), clockOffset, fingerprint);
  }

  /** Replaces the file atomically. Only its owner can read it. */
  void save(Path file) throws IOException {
    byte[] content = Field.JSON.writeValueAsBytes(Map.of(
        "format", FORMAT,
        "origin", release.origin(),
        "etag", release.etag(),
        "key_id", release.keyId(),
        "signature", release.signature(),
        "keys", Map.of(release.keyId(), key),
        "clock_offset_s", clockOffset.toMillis() / 1e3,
        "token_fingerprint", tokenFingerprint,
        "body", release.body()));
    Path folder = file.toAbsolutePath().getParent();
    if (!Files.isDirectory(folder)) {
      createPrivateFolder(folder);
    }
    Path temporary = Files.createTempFile(folder, ".", ".tmp");
    try {
      Files.write(temporary, content, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private static void createPrivateFolder(Path folder) throws IOException {
    if (folder.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      Files.createDirectories(folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    } else {
      Files.createDirectories(folder);
    }
  }
}
