package integrationregistry.internal;

/** What the body of an answer with status 200 says. A batch has the last of these that any of its parts has. */
public enum GraphqlOutcome {
  FAILURE,
  MISTAKE,
  REFUSAL,
  SUCCESS
}
