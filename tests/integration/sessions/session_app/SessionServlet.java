import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Does with its session what the path says, and answers with a line of text. */
public final class SessionServlet extends HttpServlet {
  private static final long serialVersionUID = 1;

  @Override
  protected void doGet(HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    String name = request.getParameter("name");
    String value = request.getParameter("value");
    response.setContentType("text/plain");
    if (request.getPathInfo().equals("/plain")) {
      response.getWriter().println("no session");
      return;
    }
    HttpSession session = request.getSession();
    String answer =
        switch (request.getPathInfo()) {
          case "/count" -> {
            Integer n = (Integer) session.getAttribute("n");
            session.setAttribute("n", n == null ? 1 : n + 1);
            yield "" + session.getAttribute("n");
          }
          case "/set" -> {
            session.setAttribute(name, value);
            yield value;
          }
          case "/get" -> "" + session.getAttribute(name);
          case "/remove" -> {
            session.removeAttribute(name);
            yield "removed";
          }
          case "/names" -> String.join(" ", Collections.list(session.getAttributeNames()));
          case "/append" -> append(session, name, value);
          case "/login" -> {
            session.setAttribute("user", value);
            yield request.changeSessionId();
          }
          case "/logout" -> {
            session.invalidate();
            yield "ended";
          }
          case "/idle" -> {
            session.setMaxInactiveInterval(Integer.parseInt(value));
            yield value;
          }
          case "/slow" -> slow(session, name, value, response);
          case "/page" -> page(session, name, value, response);
          case "/unstorable" -> {
            session.setAttribute(name, new ArrayList<>(List.of(new Object())));
            yield "stored";
          }
          default -> "unknown";
        };
    response.getWriter().println(answer);
  }

  /** Changes a list in place, without a call of `setAttribute`. */
  @SuppressWarnings("unchecked")
  private static String append(HttpSession session, String name, String value) {
    var list = (List<String>) session.getAttribute(name);
    if (list == null)
      session.setAttribute(name, list = new ArrayList<>());
    list.add(value);
    return String.join(" ", list);
  }

  /** Sends its first line before it changes the session, and then waits. */
  private static String slow(
      HttpSession session, String name, String value, HttpServletResponse response)
      throws IOException {
    session.getAttribute(name);
    response.getWriter().println("begun");
    response.flushBuffer();
    try {
      Thread.sleep(1_000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    try {
      session.setAttribute(name, value);
    } catch (IllegalStateException e) {
      return "ended";
    }
    return value;
  }

  /** Sends more than Tomcat's buffer holds after it has changed the session. */
  private static String page(
      HttpSession session, String name, String value, HttpServletResponse response)
      throws IOException {
    session.setAttribute(name, value);
    response.getWriter().println("x".repeat(100_000));
    return value;
  }
}
