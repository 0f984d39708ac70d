package integrationregistry.spring;

import integrationregistry.Duplicates;
import java.io.IOException;
import java.io.InputStream;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.client.ClientHttpResponse;

/** Adds {@link Duplicates#OUTCOME_UNKNOWN_HEADER} to a response, whose own headers may be read-only. */
record UnknownOutcomeResponse(ClientHttpResponse response) implements ClientHttpResponse {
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
    var headers = new HttpHeaders();
    response.getHeaders().forEach(headers::addAll);
    headers.set(Duplicates.OUTCOME_UNKNOWN_HEADER, "true");
    return headers;
  }

  @Override
  public InputStream getBody() throws IOException {
    return response.getBody();
  }

  @Override
  public void close() {
    response.close();
  }
}
