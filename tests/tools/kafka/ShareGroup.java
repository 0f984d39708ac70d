import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Rejects the first record of a topic in share groups, whose dead letters lie in topics of the groups' names. */
public class ShareGroup {
    public static void main(String[] arguments) throws Exception {
        String server = arguments[0];
        String topic = arguments[1];
        for (int index = 2; index < arguments.length; index += 2) {
            String deadLetterTopic = arguments[index];
            prepare(server, deadLetterTopic, arguments[index + 1]);
            reject(server, topic, deadLetterTopic);
        }
    }

    private static void prepare(String server, String deadLetterTopic, String copies) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", server))) {
            var enabled = Map.of("errors.deadletterqueue.group.enable", "true");
            admin.createTopics(List.of(new NewTopic(deadLetterTopic, 1, (short) 1).configs(enabled))).all().get();
            var settings = Map.of(
                "share.auto.offset.reset", "earliest",
                "errors.deadletterqueue.topic.name", deadLetterTopic,
                "errors.deadletterqueue.copy.record.enable", copies);
            List<AlterConfigOp> changes = new ArrayList<>();
            settings.forEach((name, value) ->
                changes.add(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET)));
            var group = new ConfigResource(ConfigResource.Type.GROUP, deadLetterTopic);
            admin.incrementalAlterConfigs(Map.of(group, changes)).all().get();
        }
    }

    private static void reject(String server, String topic, String group) {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", server, "group.id", group, "share.acknowledgement.mode", "explicit");
        var bytes = new ByteArrayDeserializer();
        try (var consumer = new KafkaShareConsumer<>(settings, bytes, bytes)) {
            consumer.subscribe(List.of(topic));
            boolean isDone = false;
            while (!isDone) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    consumer.acknowledge(record, AcknowledgeType.REJECT);
                    isDone = true;
                }
                consumer.commitSync();
            }
        }
    }
}
