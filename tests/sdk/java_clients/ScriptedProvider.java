package example;

import java.io.*;
import java.net.*;
import java.util.*;
import java.util.concurrent.*;

/** A provider that does what the last segment of a path says, and notes each request's method and user. */
final class ScriptedProvider {
  /** It holds a port on which nothing listens. */
  private static final Socket CLOSED = new Socket();
  private static final ExecutorService THREADS = Executors.newCachedThreadPool();
  static final String CLOSED_URL = bindClosedPort();

  final List<String> requests = new CopyOnWriteArrayList<>();
  final String url;

  ScriptedProvider() throws IOException {
    var server = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
    server.setSoTimeout(15_000);
    url = "http://127.0.0.1:" + server.getLocalPort();
    THREADS.submit(() -> {
      try (server) {
        while (true) {
          Socket connection = server.accept();
          THREADS.submit(() -> serve(connection));
        }
      }
    });
  }

  private static String bindClosedPort() {
    try {
      CLOSED.bind(new InetSocketAddress("127.0.0.1", 0));
      return "http://127.0.0.1:" + CLOSED.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Void serve(Socket connection) throws Exception {
    try (connection) {
      var lines = new BufferedReader(new InputStreamReader(connection.getInputStream()));
      String[] request = lines.readLine().split(" ");
      String user = "unnamed";
      for (String line = lines.readLine(); !line.isEmpty(); line = lines.readLine()) {
        if (line.toLowerCase().startsWith("x-user: ")) {
          user = line.substring(8);
        }
      }
      requests.add(request[0] + " " + user);
      answer(request[1].substring(request[1].lastIndexOf('/') + 1), new PrintStream(connection.getOutputStream()));
      connection.shutdownOutput();
      lines.transferTo(Writer.nullWriter());
      return null;
    }
  }

  private void answer(String script, PrintStream out) throws InterruptedException {
    switch (script) {
      case "hang" -> Thread.sleep(6_000);
      case "dripping-headers" -> {
        out.print("HTTP/1.1 200 OK\r\nX-Slow: ");
        for (int drop = 0; drop < 30; drop++) {
          Thread.sleep(200);
          out.print("a");
        }
      }
      case "stalled-body" -> {
        out.print("HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\no");
        Thread.sleep(4_000);
        out.print("k");
      }
      case "slow-redirects" -> {
        Thread.sleep(900);
        reply(out, "302", "Location: " + url + "/" + requests.size() + (requests.size() < 4 ? "/slow-redirects" : "/200"));
      }
      case "busy" -> reply(out, "503", "Retry-After: 3");
      case "then-429" -> reply(out, "303", "Location: " + url + "/429");
      case "moved-429" -> reply(out, "307", "Location: " + url + "/429");
      case "then-refused" -> reply(out, "303", "Location: " + CLOSED_URL + "/200");
      default -> reply(out, script, "Content-Type: text/plain");
    }
  }

  private static void reply(PrintStream out, String status, String header) {
    out.print("HTTP/1.1 " + status + " Status\r\n" + header + "\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok");
  }
}
