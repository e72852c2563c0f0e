import jakarta.servlet.AsyncContext;
import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionBindingEvent;
import jakarta.servlet.http.HttpSessionBindingListener;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import jakarta.websocket.DeploymentException;
import jakarta.websocket.Endpoint;
import jakarta.websocket.EndpointConfig;
import jakarta.websocket.HandshakeResponse;
import jakarta.websocket.Session;
import jakarta.websocket.server.HandshakeRequest;
import jakarta.websocket.server.ServerContainer;
import jakarta.websocket.server.ServerEndpointConfig;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * Uses its session in all the ways that the Servlet specification allows. The path says where,
 * and the parameter `do` says what: steps such as `set:name:value`, with commas between them.
 */
public final class ContractApp extends HttpServlet {
  private static final long serialVersionUID = 1;

  // Each context has its own class loader, and so its own values.
  private static final List<String> EVENTS = new CopyOnWriteArrayList<>();
  private static final Map<String, HttpSession> KEPT = new ConcurrentHashMap<>();
  private static final Map<String, CompletableFuture<Boolean>> GATES = new ConcurrentHashMap<>();

  @Override
  public void init() throws ServletException {
    var sockets =
        (ServerContainer) getServletContext().getAttribute(ServerContainer.class.getName());
    try {
      sockets.addEndpoint(
          ServerEndpointConfig.Builder.create(Socket.class, "/socket")
              .configurator(new Handshake())
              .build());
    } catch (DeploymentException e) {
      throw new ServletException(e);
    }
  }

  @Override
  protected void doGet(HttpServletRequest request, HttpServletResponse response)
      throws IOException, ServletException {
    String steps = request.getParameter("do");
    String name = request.getParameter("name");
    response.setContentType("text/plain");
    switch (request.getPathInfo()) {
      case "/request" -> say(response, run(steps, request, response));
      case "/async" -> {
        AsyncContext async = start(request);
        inThread(
            () -> {
              say(response, run(steps, request, response));
              async.complete();
            });
      }
      case "/dispatch" -> {
        AsyncContext async = start(request);
        inThread(() -> async.dispatch(request.getParameter("to")));
      }
      case "/timeout" -> {
        AsyncContext async = request.startAsync();
        async.addListener(new AtTimeout(steps));
        async.setTimeout(1);
      }
      case "/keep" -> KEPT.put(name, request.getSession());
      case "/thread" ->
          say(response, CompletableFuture.supplyAsync(() -> run(steps, KEPT.get(name))).join());
      case "/other" -> say(response, run(steps, KEPT.get(name)));
      case "/open" -> gate(name).complete(true);
      case "/login" -> request.login(name, "secret");
      case "/logout" -> request.logout();
      case "/user" -> say(response, request.getRemoteUser());
      case "/events" -> say(response, String.join("\n", EVENTS));
      default -> response.sendError(HttpServletResponse.SC_NOT_FOUND);
    }
  }

  private static AsyncContext start(HttpServletRequest request) {
    AsyncContext result = request.startAsync();
    result.setTimeout(0);
    return result;
  }

  private static void inThread(Runnable work) {
    new Thread(work).start();
  }

  private static CompletableFuture<Boolean> gate(String name) {
    return GATES.computeIfAbsent(name, unused -> new CompletableFuture<>());
  }

  private static void say(HttpServletResponse response, String text) {
    try {
      response.getWriter().println(text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the result of the last step. */
  private static String run(
      String steps, HttpServletRequest request, HttpServletResponse response) {
    String result = "";
    List<String> borrowed = null;
    try {
      for (String step : steps.split(",")) {
        String[] words = step.split(":");
        switch (words[0]) {
          case "line" -> {
            say(response, "line");
            response.flushBuffer();
          }
          case "wait" -> gate(words[1]).orTimeout(2, TimeUnit.MINUTES).join();
          case "open" -> gate(words[1]).complete(true);
          case "borrow" -> borrowed = listIn(request.getSession(), words[1]);
          case "append" -> borrowed.add(words[1]);
          case "newid" -> request.changeSessionId();
          case "exists" -> result = "" + (request.getSession(false) != null);
          default -> result = run(step, request.getSession());
        }
      }
    } catch (IOException | RuntimeException e) {
      return e.getClass().getSimpleName();
    }
    return result;
  }

  private static String run(String steps, HttpSession session) {
    String result = "";
    try {
      for (String step : steps.split(","))
        result = "" + step(step.split(":"), session);
    } catch (RuntimeException e) {
      return e.getClass().getSimpleName();
    }
    return result;
  }

  @SuppressWarnings("unchecked")
  private static List<String> listIn(HttpSession session, String name) {
    return (List<String>) session.getAttribute(name);
  }

  private static Object step(String[] words, HttpSession session) {
    switch (words[0]) {
      case "get":
        return session.getAttribute(words[1]);
      case "accessed":
        return session.getLastAccessedTime();
      case "set":
        session.setAttribute(words[1], words[2]);
        break;
      case "remove":
        session.removeAttribute(words[1]);
        break;
      case "list":
        session.setAttribute(words[1], new ArrayList<String>());
        break;
      case "add":
        listIn(session, words[1]).add(words[2]);
        break;
      case "guarded":
        session.setAttribute(words[1], new Guarded());
        break;
      case "contend":
        ((Guarded) session.getAttribute(words[1])).setWhileWanted(session, words[1]);
        break;
      case "unstorable":
        session.setAttribute(words[1], new ArrayList<>(List.of(new Object())));
        break;
      case "hold":
        session.setAttribute("held", new Held(words[1]));
        session.setAttribute("tag", words[1]);
        break;
      case "idle":
        session.setMaxInactiveInterval(Integer.parseInt(words[1]));
        break;
      case "end":
        session.invalidate();
        break;
      default:
        throw new IllegalArgumentException(words[0]);
    }
    return "ok";
  }

  /** Needs its monitor to be serialized, as a `Vector` does. */
  private static final class Guarded implements Serializable {
    private static final long serialVersionUID = 1;

    private transient volatile CompletableFuture<Boolean> wanted;
    private int count;

    /** Changes itself when another thread has begun to serialize it. */
    synchronized void setWhileWanted(HttpSession session, String name) {
      wanted = new CompletableFuture<>();
      wanted.orTimeout(2, TimeUnit.MINUTES).join();
      ++count;
      session.setAttribute(name, this);
    }

    private void writeObject(ObjectOutputStream out) throws IOException {
      if (wanted != null)
        wanted.complete(true);
      synchronized (this) {
        out.defaultWriteObject();
      }
    }

    @Override
    public String toString() {
      return "" + count;
    }
  }

  /** Stands for something that must be released. */
  private record Held(String tag) implements HttpSessionBindingListener, Serializable {
    @Override
    public void valueUnbound(HttpSessionBindingEvent event) {
      EVENTS.add(tag + " unbound");
    }
  }

  /** Records the end of the sessions that have a tag. */
  public static final class Ends implements HttpSessionListener {
    @Override
    public void sessionDestroyed(HttpSessionEvent event) {
      HttpSession session = event.getSession();
      if (session.getAttribute("tag") != null)
        EVENTS.add(session.getAttribute("tag") + " destroyed with " + session.getAttribute("a"));
    }
  }

  private record AtTimeout(String steps) implements AsyncListener {
    @Override
    public void onTimeout(AsyncEvent event) {
      AsyncContext async = event.getAsyncContext();
      var response = (HttpServletResponse) async.getResponse();
      say(response, run(steps, (HttpServletRequest) async.getRequest(), response));
      async.complete();
    }

    @Override
    public void onComplete(AsyncEvent event) {}

    @Override
    public void onError(AsyncEvent event) {}

    @Override
    public void onStartAsync(AsyncEvent event) {}
  }

  private static final class Handshake extends ServerEndpointConfig.Configurator {
    @Override
    public void modifyHandshake(
        ServerEndpointConfig config, HandshakeRequest request, HandshakeResponse response) {
      config.getUserProperties().put("session", request.getHttpSession());
    }
  }

  /** Each message has steps for the session of the handshake. */
  public static final class Socket extends Endpoint {
    @Override
    public void onOpen(Session socket, EndpointConfig config) {
      var session = (HttpSession) config.getUserProperties().get("session");
      socket.addMessageHandler(
          String.class,
          steps -> {
            try {
              socket.getBasicRemote().sendText(run(steps, session));
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    }
  }
}
