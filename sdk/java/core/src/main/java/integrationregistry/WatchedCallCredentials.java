package integrationregistry;

import io.grpc.CallCredentials;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.Executor;

/** The credentials of one gRPC attempt. Their failure arrives as a status, like one of the provider. */
final class WatchedCallCredentials extends CallCredentials {
  private final CallCredentials credentials;
  private volatile boolean areMissing;

  WatchedCallCredentials(CallCredentials credentials) {
    this.credentials = credentials;
  }

  /** Returns whether they were asked for, and have failed or not arrived yet. */
  boolean areMissing() {
    return areMissing;
  }

  @Override
  public void applyRequestMetadata(RequestInfo request, Executor executor, MetadataApplier applier) {
    areMissing = true;
    credentials.applyRequestMetadata(request, executor, new MetadataApplier() {
      @Override
      public void apply(Metadata headers) {
        areMissing = headers == null;
        applier.apply(headers);
      }

      @Override
      public void fail(Status status) {
        applier.fail(status);
      }
    });
  }
}
