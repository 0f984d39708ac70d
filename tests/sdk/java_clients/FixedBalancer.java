package example;

import java.net.URI;
import java.util.*;
import org.springframework.cloud.client.*;
import org.springframework.cloud.client.loadbalancer.*;
import org.springframework.cloud.loadbalancer.blocking.client.BlockingLoadBalancerClient;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.cloud.openfeign.loadbalancer.FeignBlockingLoadBalancerClient;

/** Spring Cloud's client for Feign, with one instance and without an application context. */
final class FixedBalancer {
  static feign.Client wrap(feign.Client transport, URI instance) {
    var factory = new LoadBalancerClientFactory(new LoadBalancerClientsProperties()) {
      @Override
      public <T> Map<String, T> getInstances(String name, Class<T> type) {
        return Map.of();
      }
    };
    var balancer = new BlockingLoadBalancerClient(factory) {
      @Override
      public <T> ServiceInstance choose(String service, Request<T> request) {
        return new DefaultServiceInstance("only", service, instance.getHost(), instance.getPort(), false);
      }
    };
    return new FeignBlockingLoadBalancerClient(transport, balancer, factory, List.of());
  }
}
