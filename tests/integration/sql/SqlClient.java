import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** What programs do with MariaDB Connector/J, at the port in the first argument. */
public class SqlClient {
  private static int number(ResultSet rows) throws SQLException {
    rows.next();
    return rows.getInt(1);
  }

  private static void check(boolean condition, String what) {
    if (!condition) throw new IllegalStateException(what);
  }

  private static void run(String url) throws SQLException {
    try (Connection client = DriverManager.getConnection(url, "app", "a");
        PreparedStatement insert =
            client.prepareStatement(
                "insert into t(v) values (?)", Statement.RETURN_GENERATED_KEYS);
        PreparedStatement read = client.prepareStatement("select v from t where id = ?")) {
      for (int i = 0; i < 20; ++i) {
        client.setAutoCommit(i % 2 == 0);
        insert.setInt(1, i);
        insert.executeUpdate();
        int id = number(insert.getGeneratedKeys());
        read.setInt(1, id);
        try (ResultSet rows = read.executeQuery()) {
          check(number(rows) == i, "a read does not see the client's own write");
        }
        if (i % 2 != 0) client.rollback();
      }
      client.setAutoCommit(true);
      for (int i = 0; i < 20; ++i) {
        insert.setInt(1, 7_000 + i);
        insert.addBatch();
      }
      insert.executeBatch();
      try (Statement count = client.createStatement()) {
        check(
            number(count.executeQuery("select count(*) from t where v >= 7000")) == 20,
            "a batch is incomplete");
        count.executeUpdate("delete from t where v >= 7000");
      }
    }
  }

  /** The driver computes the keys from a variable whose changes the server reports. */
  private static void generateKeys(String url) throws SQLException {
    try (Connection client = DriverManager.getConnection(url, "app", "a");
        Statement plain = client.createStatement()) {
      plain.execute("set auto_increment_increment = 5");
      plain.executeUpdate("insert into t(v) values (1), (2)", Statement.RETURN_GENERATED_KEYS);
      ResultSet keys = plain.getGeneratedKeys();
      check(number(keys) + 5 == number(keys), "the generated keys are wrong");
    }
  }

  /** Uses prepared statements before and after the master changes. Continues with a line. */
  private static void survive(String url) throws SQLException, IOException {
    try (Connection client = DriverManager.getConnection(url, "app", "a");
        PreparedStatement insert = client.prepareStatement("insert into t(v) values (?)");
        PreparedStatement read = client.prepareStatement("select count(*) from t where v = ?")) {
      for (int i = 0; i < 2; ++i) {
        insert.setInt(1, 8_000 + i);
        insert.executeUpdate();
        read.setInt(1, 8_000 + i);
        check(number(read.executeQuery()) == 1, "a write is lost");
        if (i == 0) {
          System.out.println("ready");
          System.in.read();
        }
      }
    }
  }

  public static void main(String[] arguments) throws SQLException, IOException {
    String url = "jdbc:mariadb://127.0.0.1:" + arguments[0] + "/app";
    if (arguments.length > 1) {
      survive(url + "?useServerPrepStmts=true&useSsl=true&trustServerCertificate=true");
      return;
    }
    run(url);
    run(url + "?useServerPrepStmts=true");
    run(url + "?useBulkStmts=true&useCompression=true");
    generateKeys(url + "?rewriteBatchedStatements=true");
  }
}
