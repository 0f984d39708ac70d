package integrationregistry;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.Signature;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A release as it was received from the registry at {@code origin}. */
record SignedRelease(String body, String keyId, String signature, String origin) {
  private static final String ED25519_DER_PREFIX = "302a300506032b6570032100";
  private static final Pattern NUMBER = Pattern.compile("\"release\":(\\d{1,18})[,}]");

  /** Throws IllegalArgumentException unless the body is signed with this key, which is null if none is trusted. */
  void verify(String hexKey) {
    if (keyId.isEmpty() || signature.isEmpty()) {
      throw new IllegalArgumentException("the response is not signed");
    }
    if (hexKey == null) {
      throw new IllegalArgumentException("the signing key " + keyId + " is not trusted");
    }
    try {
      var key = new X509EncodedKeySpec(HexFormat.of().parseHex(ED25519_DER_PREFIX + hexKey));
      Signature verifier = Signature.getInstance("Ed25519");
      verifier.initVerify(KeyFactory.getInstance("Ed25519").generatePublic(key));
      verifier.update(body.getBytes(StandardCharsets.UTF_8));
      if (!verifier.verify(Base64.getDecoder().decode(signature))) {
        throw new IllegalArgumentException("the signature is invalid");
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("the signature can't be checked: " + e.getMessage(), e);
    }
  }

  /** Returns the release number that the body states, or 0. */
  long readClaimedNumber() {
    Matcher number = NUMBER.matcher(body);
    return number.find() ? Long.parseLong(number.group(1)) : 0;
  }

  /** Computes the ETag as the registry does, because proxies change or remove the header. */
  String etag() {
    return "\"" + readClaimedNumber() + "-" + sha256(body) + "\"";
  }

  static String sha256(String text) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(digest);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
