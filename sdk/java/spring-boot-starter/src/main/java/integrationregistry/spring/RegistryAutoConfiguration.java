package integrationregistry.spring;

import integrationregistry.Registry;
import integrationregistry.RegistryBuilder;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.net.http.HttpClient;
import java.nio.file.Path;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.PropertyMapper;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.util.Assert;
import org.springframework.web.client.RestClient;

/** Provides a {@link Registry} from the properties {@code registry.*}, and {@link RestClients}. */
@AutoConfiguration
@EnableConfigurationProperties(RegistryProperties.class)
public class RegistryAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean
  Registry integrationRegistry(
      RegistryProperties properties,
      ObjectProvider<SslBundles> bundles,
      ObjectProvider<CircuitBreakerRegistry> circuitBreakers,
      ObjectProvider<RegistryCustomizer> customizers) {
    Assert.hasText(properties.url(), "Set registry.url, or define a Registry bean such as an OfflineRegistry");
    RegistryBuilder builder = Registry.builder(properties.url());
    PropertyMapper map = PropertyMapper.get().alwaysApplyingWhenNonNull();
    map.from(properties::token).to(builder::token);
    map.from(properties::tokenFile).as(Path::of).to(builder::tokenFile);
    map.from(properties::cacheDir).as(Path::of).to(builder::cacheDir);
    map.from(properties::bootstrapDir).as(Path::of).to(builder::bootstrapDir);
    map.from(properties::publicKeys).to(builder::publicKeys);
    map.from(properties::instance).to(builder::instance);
    map.from(properties::report).to(builder::report);
    map.from(properties::startTimeout).to(builder::startTimeout);
    map.from(properties::sslBundle)
        .as(name -> HttpClient.newBuilder().sslContext(bundles.getObject().getBundle(name).createSslContext()))
        .to(builder::connections);
    circuitBreakers.ifUnique(builder::circuitBreakers);
    customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
    return builder.build();
  }

  @Bean
  @ConditionalOnMissingBean
  RestClients integrationRestClients(Registry registry, ObjectProvider<RestClient.Builder> builders) {
    return new RestClients(registry, builders.getIfUnique(RestClient::builder));
  }
}
