import integrationregistry.LiveConsumer.Delivery;
import integrationregistry.LiveConsumer.Handler;
import integrationregistry.OfflineRegistry;
import integrationregistry.spring.SpringTransactions;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Prints the name of each case, and its time as a multiple of the template's steps. */
class Messages {
  static final String LOOKUP = "SELECT 1 FROM bench_events WHERE event_id = ? AND consumer_group = 'billing'";
  static final String EFFECT = "INSERT INTO bench_invoices VALUES (?)";
  static final String STORE = "INSERT INTO bench_events VALUES (?, 'billing', now())";

  public static void main(String[] arguments) throws SQLException {
    var database = new SingleConnectionDataSource("jdbc:" + arguments[0], true);
    var jdbc = new JdbcTemplate(database);
    var manager = new JdbcTransactionManager(database);
    var template = new TransactionTemplate(manager);
    var transactions = new SpringTransactions(manager, database);
    var consumer = new OfflineRegistry().integration("shop").consumer("billing", List.of("orders"), "bench_events");
    Handler<String, SQLException> byHand = id -> template.executeWithoutResult(status -> {
      if (jdbc.queryForList(LOOKUP, Integer.class, id).isEmpty()) {
        jdbc.update(EFFECT, id);
        jdbc.update(STORE, id);
      }
    });
    for (String source : Arrays.asList(null, "/shop")) {
      Handler<String, SQLException> withSdk =
          id -> consumer.handle(transactions, new Delivery("orders", id, 1, source), status -> jdbc.update(EFFECT, id));
      double[] ratios = new double[Integer.parseInt(arguments[1])];
      for (int index = 0; index < ratios.length; index++) {
        ratios[index] = measure(withSdk) / measure(byHand);
      }
      double[] warmRatios = Arrays.stream(ratios).skip(ratios.length / 2).sorted().toArray();
      String name = source == null ? "Spring" : "Spring, with a source";
      System.out.println(name + "\t" + warmRatios[warmRatios.length / 2]);
    }
  }

  static double measure(Handler<String, SQLException> handler) throws SQLException {
    String eventId = UUID.randomUUID().toString();
    long startedAt = System.nanoTime();
    handler.handle(eventId);
    return System.nanoTime() - startedAt;
  }
}
