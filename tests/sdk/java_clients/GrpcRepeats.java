package example;

import com.fasterxml.jackson.databind.*;
import integrationregistry.*;
import io.grpc.*;
import io.grpc.health.v1.*;
import java.io.File;
import java.net.URI;
import java.util.*;
import java.util.concurrent.CopyOnWriteArrayList;

/** Makes the failing calls of calls.json. Writes the user that a later interceptor saw in each attempt to users.json. */
public class GrpcRepeats {
  private static final ThreadLocal<String> USER = new ThreadLocal<>();

  public static void main(String[] arguments) throws Exception {
    var json = new ObjectMapper();
    var provider = new GrpcProvider();
    Channel open = connect(provider.server.getPort());
    Channel refused = connect(URI.create(ScriptedProvider.CLOSED_URL).getPort());
    HealthGrpc.newBlockingStub(open).check(HealthCheckRequest.getDefaultInstance());
    var usersByCall = new ArrayList<List<String>>();
    for (JsonNode call : json.readTree(new File("calls.json"))) {
      USER.set("user " + usersByCall.size());
      String reply = call.get("reply").asText();
      provider.replaceReplies(List.of(reply, "NOT_FOUND"));
      usersByCall.add(listUsers(reply.equals("refused") ? refused : open, call.get("settings").toString()));
    }
    json.writeValue(new File("users.json"), usersByCall);
    System.exit(0);
  }

  private static Channel connect(int port) {
    return ManagedChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
  }

  private static List<String> listUsers(Channel channel, String settings) {
    var users = new CopyOnWriteArrayList<String>();
    var noteUser = new ClientInterceptor() {
      @Override
      public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        users.add(USER.get());
        return next.newCall(method, options);
      }
    };
    var live = new LiveGrpcInterceptor(new OfflineRegistry().change("orders", settings).integration("orders"), "api");
    try {
      HealthGrpc.newBlockingStub(channel).withInterceptors(noteUser, live).check(HealthCheckRequest.getDefaultInstance());
      throw new AssertionError("the call didn't fail");
    } catch (StatusRuntimeException expected) {
      return users;
    }
  }
}
