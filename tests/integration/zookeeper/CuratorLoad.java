import java.util.Scanner;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;

/**
 * Three clients of Curator provide a service, list its providers, and compete for a lock. For each
 * line of input, it prints "ok" when all have made progress. It ends at the first violation.
 */
public final class CuratorLoad {
  private static final int CLIENTS = 3;
  private static final AtomicInteger holders = new AtomicInteger();
  private static final AtomicIntegerArray rounds = new AtomicIntegerArray(2 * CLIENTS);

  public static void main(String[] arguments) throws Exception {
    for (int i = 0; i < CLIENTS; i++) {
      var client =
          CuratorFrameworkFactory.newClient(arguments[0], 30_000, 30_000, new RetryForever(50));
      client
          .getConnectionStateListenable()
          .addListener((c, state) -> check(state != ConnectionState.LOST, "a session is lost"));
      client.start();
      client.blockUntilConnected();
      discover(client, i);
      compete(client, i);
    }
    for (var input = new Scanner(System.in); input.hasNextLine(); input.nextLine()) {
      for (int i = 0; i < rounds.length(); i++) {
        for (int before = rounds.get(i); rounds.get(i) < before + 2; ) {
          Thread.sleep(10);
        }
      }
      System.out.println("ok");
    }
    System.exit(0);
  }

  private static void discover(CuratorFramework client, int number) throws Exception {
    var discovery =
        ServiceDiscoveryBuilder.builder(Void.class).client(client).basePath("/services").build();
    discovery.start();
    discovery.registerService(
        ServiceInstance.<Void>builder().name("cart").address("127.0.0.1").port(number).build());
    var cache = discovery.serviceCacheBuilder().name("cart").build();
    cache.start();
    long session = client.getZookeeperClient().getZooKeeper().getSessionId();
    repeat(
        number,
        () -> {
          check(!cache.getInstances().isEmpty(), "a cached list is empty");
          check(!discovery.queryForInstances("cart").isEmpty(), "a list is empty");
          check(
              client.getZookeeperClient().getZooKeeper().getSessionId() == session,
              "a session has expired");
          Thread.sleep(30);
          return cache.getInstances().size() == CLIENTS;
        });
  }

  private static void compete(CuratorFramework client, int number) {
    var lock = new InterProcessMutex(client, "/locks/cart");
    repeat(
        CLIENTS + number,
        () -> {
          lock.acquire();
          check(holders.incrementAndGet() == 1, "a lock has two holders");
          Thread.sleep(10);
          client.checkExists().forPath("/locks"); // Keeps the lock through a failover.
          holders.decrementAndGet();
          lock.release();
          return true;
        });
  }

  private static void repeat(int index, Callable<Boolean> step) {
    Runnable loop =
        () -> {
          try {
            while (true) {
              rounds.addAndGet(index, step.call() ? 1 : 0);
            }
          } catch (Exception why) {
            check(false, why.toString());
          }
        };
    new Thread(loop).start();
  }

  private static void check(boolean holds, String violation) {
    if (!holds) {
      System.out.println(violation);
      Runtime.getRuntime().halt(1);
    }
  }
}
