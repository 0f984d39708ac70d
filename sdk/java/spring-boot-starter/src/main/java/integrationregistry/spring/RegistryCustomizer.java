package integrationregistry.spring;

import integrationregistry.RegistryBuilder;

/** A bean that sets options of the registry after the properties were applied. */
@FunctionalInterface
public interface RegistryCustomizer {
  void customize(RegistryBuilder builder);
}
