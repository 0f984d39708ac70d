package integrationregistry.spring;

import integrationregistry.StreamedCall;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.client.ClientHttpResponse;

/** A response whose body is read while it arrives. Its end is the end of the call. */
final class StreamedResponse implements ClientHttpResponse {
  private final ClientHttpResponse response;
  private final StreamedCall<?> call;
  /** Null unless the SDK has read ahead in a body that can only be read once. */
  private final InputStream begunBody;
  private InputStream source;
  private InputStream body;

  StreamedResponse(ClientHttpResponse response, StreamedCall<?> call, InputStream begunBody) {
    this.response = response;
    this.call = call;
    this.begunBody = begunBody instanceof ByteArrayInputStream ? null : begunBody;
  }

  @Override
  public HttpStatusCode getStatusCode() throws IOException {
    return response.getStatusCode();
  }

  @Override
  public String getStatusText() throws IOException {
    return response.getStatusText();
  }

  @Override
  public HttpHeaders getHeaders() {
    return response.getHeaders();
  }

  @Override
  public InputStream getBody() throws IOException {
    // A buffering request factory gives a new stream each time, so that a body can be read twice.
    InputStream current = begunBody != null ? begunBody : call.awaitBody(response::getBody);
    if (current != source && (body == null || current instanceof ByteArrayInputStream)) {
      source = current;
      body = call.watch(current);
    }
    return body;
  }

  @Override
  public void close() {
    try {
      call.close(response);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
