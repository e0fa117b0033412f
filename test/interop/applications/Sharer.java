// SPDX-License-Identifier: Apache-2.0
// Castellan authors

import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Sharer BOOTSTRAP TOPIC: a member of the share group with the topic's name, until it is killed. It releases every fifth
 * record once and accepts the rest. Prints "PARTITION OFFSET true|false" for each that it accepts: whether that was confirmed.
 */
public class Sharer {
    public static void main(String[] arguments) {
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "group.id", arguments[1], "max.poll.records", 10,
                "share.acknowledgement.mode", "explicit", "fetch.max.wait.ms", 50, "metadata.max.age.ms", 1000);
        var consumer = new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(arguments[1]));
        while (true) {
            List<ConsumerRecord<byte[], byte[]>> accepted = new ArrayList<>();
            for (var record : consumer.poll(Duration.ofMillis(200))) {
                boolean accepts = record.offset() % 5 != 0 || record.deliveryCount().get() > 1;
                consumer.acknowledge(record, accepts ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE);
                if (accepts) accepted.add(record);
            }
            Set<Integer> confirmed = new HashSet<>();
            consumer.commitSync(Duration.ofSeconds(5)).forEach((partition, error) -> {
                if (error.isEmpty()) confirmed.add(partition.partition());
            });
            for (var record : accepted) System.out.println(record.partition() + " " + record.offset() + " " + confirmed.contains(record.partition()));
        }
    }
}
