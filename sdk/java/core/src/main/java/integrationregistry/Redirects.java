package integrationregistry;

/** What a client does with the provider's redirects. Credentials only ever go to the endpoint's origin. */
public enum Redirects {
  /** Returns them to a caller that expects them. */
  RETURN,
  /**
   * Follows those that stay within the origin, and throws {@link RedirectException} for others. It also throws for a
   * 301 or 302 after a POST, which would lose its body.
   */
  SAME_ORIGIN,
  /** Follows them to any origin, but throws instead of going from HTTPS to HTTP. */
  FOLLOW
}
