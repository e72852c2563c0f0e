import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;

/** The usual lock of Redis: a key with a token and an expiry. Any node serves it. */
final class RedisLock {
  private static final int TIMEOUT_MILLIS = 1000;
  private static final int ROUNDS = 3;
  private static final String RELEASE =
      "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end"
          + " return 0";

  private final String name;
  private final String[] nodes;
  private final String password;
  private final AtomicInteger turn = new AtomicInteger();

  RedisLock(String name, String nodes, String password) {
    this.name = name;
    this.nodes = nodes.split(",");
    this.password = password;
  }

  /** A repeat whose first attempt has succeeded is refused, and that lease runs out unused. */
  boolean take(String token, long leaseMillis) throws IOException {
    return ask("SET", name, token, "NX", "PX", Long.toString(leaseMillis)).equals("+OK");
  }

  void release(String token) throws IOException {
    ask("EVAL", RELEASE, "1", name, token);
  }

  /** The nodes take turns, so that holders and contenders come through different ones. */
  private String ask(String... command) throws IOException {
    int first = turn.getAndIncrement();
    IOException last = null;
    for (int i = 0; i < ROUNDS * nodes.length; i++) {
      try {
        return askNode(nodes[Math.floorMod(first + i, nodes.length)], command);
      } catch (IOException trouble) {
        last = trouble;
      }
    }
    throw last;
  }

  private String askNode(String node, String... command) throws IOException {
    String[] address = node.split(":");
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(address[0], Integer.parseInt(address[1])), TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      String request = encode("AUTH", password) + encode(command);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      BufferedReader replies =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
      readReply(replies);
      return readReply(replies);
    }
  }

  private static String readReply(BufferedReader replies) throws IOException {
    String line = replies.readLine();
    if (line == null || line.startsWith("-")) {
      throw new IOException(line == null ? "the node has closed the connection" : line);
    }
    return line;
  }

  private static String encode(String... words) {
    StringBuilder result = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) {
      result.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
    }
    return result.toString();
  }
}
