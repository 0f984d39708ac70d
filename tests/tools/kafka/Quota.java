import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/** Limits each producer to 1,000 bytes a second. */
public class Quota {
    public static void main(String[] arguments) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", arguments[0]))) {
            var anyClient = new ClientQuotaEntity(Collections.singletonMap(ClientQuotaEntity.CLIENT_ID, null));
            var limit = new ClientQuotaAlteration.Op("producer_byte_rate", 1000.0);
            admin.alterClientQuotas(List.of(new ClientQuotaAlteration(anyClient, List.of(limit)))).all().get();
        }
    }
}
