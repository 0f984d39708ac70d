import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;

/** A Spring Boot service that knows nothing of the registry. It keeps calling the URL in the property provider. */
@EnableAutoConfiguration
public class Caller {
  public static void main(String[] arguments) {
    var context = SpringApplication.run(Caller.class, arguments);
    RestClient client = context.getBean(RestClient.Builder.class).build();
    String url = context.getEnvironment().getProperty("provider");
    Runnable call = () -> {
      boolean isGood = true;
      try {
        client.get().uri(url).retrieve().toBodilessEntity();
      } catch (RestClientException failure) {
        isGood = false;
      }
      System.out.println("call " + System.currentTimeMillis() + " " + url + " " + isGood);
    };
    var pool = Executors.newCachedThreadPool();
    Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(() -> pool.execute(call), 0, 100, TimeUnit.MILLISECONDS);
  }
}
