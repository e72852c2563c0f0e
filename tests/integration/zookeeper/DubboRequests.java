import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.CuratorWatcher;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.data.Stat;

/**
 * Uses Curator as a provider and a consumer of Dubbo 3.3 do, with Dubbo's paths. It prints a line
 * after each step, and waits for a line of input.
 */
public final class DubboRequests {
  private static final String SERVICE = "/dubbo/org.shop.Cart";
  private static final String RULE = "/dubbo/config/dubbo/org.shop.Cart:1.0:eu.condition-router";

  /** The payload of an instance. */
  public static final class Instance {
    public String name = "cart";
    public Map<String, String> metadata =
        Map.of("dubbo.endpoints", "[{\"port\":20880,\"protocol\":\"dubbo\"}]");
  }

  public static void main(String[] arguments) throws Exception {
    var input = new Scanner(System.in);
    try (var provider = connect(arguments[0]);
        var consumer = connect(arguments[0]);
        var rules = CuratorCache.build(provider, "/dubbo/config")) {
      register(provider, "providers", "dubbo://127.0.0.2:20880", "cart");
      String second = register(provider, "providers", "dubbo://127.0.0.3:20880", "cart");
      register(consumer, "consumers", "consumer://127.0.0.4", "web");
      registerInstance(provider);
      map(provider, "org.shop.Cart", "cart");
      map(provider, "org.shop.Wishes", "wishes");
      map(provider, "org.shop.Wishes", "cart");
      rules.start();
      var changed = new CountDownLatch(1);
      CuratorWatcher watcher =
          event -> {
            if (event.getType() == EventType.NodeChildrenChanged) {
              changed.countDown();
            }
          };
      List<String> all =
          consumer.getChildren().usingWatcher(watcher).forPath(SERVICE + "/providers");
      System.out.println("providers: " + all.size());
      input.nextLine();

      // The test has cut the connections. Both kinds of watches must still work.
      provider.delete().forPath(second);
      changed.await();
      consumer.create().creatingParentsIfNeeded().forPath(RULE);
      while (rules.get(RULE).isEmpty()) {
        Thread.sleep(10);
      }
      all = consumer.getChildren().forPath(SERVICE + "/providers");
      System.out.println("providers: " + all.size());
      input.nextLine();
    }
  }

  private static CuratorFramework connect(String hosts) throws InterruptedException {
    var client = CuratorFrameworkFactory.newClient(hosts, 15_000, 15_000, new RetryForever(50));
    client.start();
    client.blockUntilConnected();
    return client;
  }

  private static String register(
      CuratorFramework client, String category, String start, String application) throws Exception {
    String parent = SERVICE + "/" + category;
    if (client.checkExists().forPath(parent) == null) {
      client.create().creatingParentsIfNeeded().forPath(parent);
    }
    String url =
        "%s/org.shop.Cart?application=%s&dubbo=2.0.2&group=eu".formatted(start, application)
            + "&interface=org.shop.Cart&methods=add,list&release=3.3.0&version=1.0";
    String path = parent + "/" + URLEncoder.encode(url, UTF_8);
    return client.create().withMode(CreateMode.EPHEMERAL).forPath(path);
  }

  private static void registerInstance(CuratorFramework client) throws Exception {
    var instance = ServiceInstance.<Instance>builder().name("cart").id("127.0.0.2:20880");
    ServiceDiscoveryBuilder.builder(Instance.class)
        .client(client)
        .basePath("/services")
        .build()
        .registerService(instance.address("127.0.0.2").port(20880).payload(new Instance()).build());
  }

  private static void map(CuratorFramework client, String service, String application)
      throws Exception {
    String path = "/dubbo/mapping/" + service;
    if (client.checkExists().forPath(path) == null) {
      client.create().creatingParentsIfNeeded().forPath(path, application.getBytes(UTF_8));
      return;
    }
    var stat = new Stat();
    String before = new String(client.getData().storingStatIn(stat).forPath(path), UTF_8);
    byte[] after = (before + "," + application).getBytes(UTF_8);
    client.setData().withVersion(stat.getVersion()).forPath(path, after);
  }
}
