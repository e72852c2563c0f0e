import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** Prints the status of each URL. certificates_test.py names the trust store. */
public final class TlsClient {
  private TlsClient() {}

  public static void main(String[] urls) throws Exception {
    HttpClient client = HttpClient.newHttpClient();
    for (String url : urls) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(url)).timeout(Duration.ofMinutes(1)).build();
      System.out.println(client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode());
    }
  }
}
