import io.smallrye.common.annotation.Identifier;
import io.smallrye.config.inject.ConfigExtension;
import io.smallrye.faulttolerance.FaultToleranceExtension;
import io.smallrye.faulttolerance.api.ApplyGuard;
import io.smallrye.faulttolerance.api.Guard;
import jakarta.enterprise.context.ApplicationScoped;
import jakarta.enterprise.inject.Produces;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.jboss.weld.environment.se.Weld;

/** Guards built with every strategy, configured by the file; prints for each contract the waits before its retries. */
class SmallRye {
    @ApplicationScoped
    public static class Guards {
        static Guard buildGuard() {
            // In minutes, so that a length without its unit is seen.
            return Guard.create()
                .withRetry().maxDuration(60, ChronoUnit.MINUTES).delay(1, ChronoUnit.MINUTES).jitter(1, ChronoUnit.MINUTES)
                .withExponentialBackoff().maxDelay(2, ChronoUnit.MINUTES).done().done()
                .withCircuitBreaker().done()
                .withTimeout().duration(1, ChronoUnit.MINUTES).done()
                .withRateLimit().done()
                .build();
        }

        @Produces @Identifier("growing_repeatable") static final Guard GROWING = buildGuard();
        @Produces @Identifier("equal_repeatable") static final Guard EQUAL = buildGuard();
        @Produces @Identifier("never") static final Guard NEVER = buildGuard();
        @Produces @Identifier("forbidden") static final Guard FORBIDDEN = buildGuard();
        @Produces @Identifier("forbidden_repeatable") static final Guard REPEATABLE = buildGuard();
    }

    @ApplicationScoped
    public static class Client {
        final List<Long> calls = new ArrayList<>();

        @ApplyGuard("growing_repeatable") public String growing() { return call(); }
        @ApplyGuard("equal_repeatable") public String equal() { return call(); }
        @ApplyGuard("never") public String never() { return call(); }
        @ApplyGuard("forbidden") public String forbidden() { return call(); }
        @ApplyGuard("forbidden_repeatable") public String repeatable() { return call(); }

        String call() {
            calls.add(System.nanoTime());
            throw new IllegalStateException("down");
        }

        public List<Long> taken() {
            var waits = new ArrayList<Long>();
            for (var index = 1; index < calls.size(); index++) {
                waits.add((calls.get(index) - calls.get(index - 1)) / 1_000_000);
            }
            calls.clear();
            return waits;
        }
    }

    @SuppressWarnings("unchecked")
    static Weld buildContainer() {
        return new Weld()
            .disableDiscovery()
            .addExtensions(FaultToleranceExtension.class, ConfigExtension.class)
            .addBeanClasses(Guards.class, Client.class);
    }

    public static void main(String[] arguments) {
        try (var container = buildContainer().initialize()) {
            var client = container.select(Client.class).get();
            for (var method : List.<Runnable>of(client::growing, client::equal, client::never, client::forbidden, client::repeatable)) {
                try {
                    method.run();
                } catch (IllegalStateException expected) {
                    System.out.println(client.taken());
                }
            }
        }
    }
}
