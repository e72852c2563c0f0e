import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** The accounts of the drill's customers: a login, and vouchers that are made under a lock. */
public final class AccountServlet extends HttpServlet {
  private static final long serialVersionUID = 1;
  private static final long LEASE_MILLIS = 2000;
  private static final long WORK_MILLIS = 40;

  private final String server = System.getProperty("account.server");
  private transient RedisLock lock;
  private transient OutputStream holds;

  @Override
  public void init() throws ServletException {
    lock =
        new RedisLock(
            "lock:vouchers", System.getProperty("troupe.nodes"), System.getProperty("troupe.key"));
    try {
      holds = new FileOutputStream(System.getProperty("account.holds"), true);
    } catch (IOException trouble) {
      throw new ServletException(trouble);
    }
  }

  @Override
  protected void service(HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    String path = request.getPathInfo();
    if (path.equals("/ready")) {
      answer(response, 200, "");
      return;
    }
    if (path.equals("/login")) {
      request.getSession().setAttribute("user", request.getParameter("name"));
    }
    HttpSession session = request.getSession(false);
    String user = session == null ? null : (String) session.getAttribute("user");
    if (user == null) {
      answer(response, 401, "");
    } else if (path.equals("/voucher")) {
      answer(response, makeVoucher(session) ? 200 : 409, user);
    } else {
      answer(response, 200, user);
    }
  }

  /** Returns false if somebody else has the lock. */
  private boolean makeVoucher(HttpSession session) throws IOException {
    String token = UUID.randomUUID().toString();
    // The lease begins at the node, which is later than this.
    long leaseEnd = System.nanoTime() + LEASE_MILLIS * 1_000_000;
    if (!lock.take(token, LEASE_MILLIS)) {
      return false;
    }
    try {
      long begin = System.nanoTime();
      if (begin >= leaseEnd) {
        return false;
      }
      note(token, begin, leaseEnd);
      Thread.sleep(WORK_MILLIS);
      note(token, begin, Math.min(System.nanoTime(), leaseEnd));
      session.setAttribute("voucher", token);
      return true;
    } catch (InterruptedException stop) {
      Thread.currentThread().interrupt();
      return false;
    } finally {
      lock.release(token);
    }
  }

  /** Without a buffer, so that the line survives a kill. The last line of a token counts. */
  private void note(String token, long begin, long end) throws IOException {
    holds.write((token + " " + begin + " " + end + "\n").getBytes(StandardCharsets.UTF_8));
  }

  private void answer(HttpServletResponse response, int status, String user) throws IOException {
    response.setStatus(status);
    response.setContentType("text/plain");
    response.setHeader("X-Server", server);
    response.getWriter().print(user);
  }
}
