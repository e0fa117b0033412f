// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The producer of first_batch_test.py. Its arguments are the brokers and the id of the leader that will hang.
import java.util.Map;
import java.util.Scanner;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

public class FirstBatch {
    static double metric(KafkaProducer<?, ?> producer, String name) {
        return (double) producer.metrics().values().stream()
            .filter(one -> one.metricName().name().equals(name) && one.metricName().group().equals("producer-metrics"))
            .findAny().orElseThrow().metricValue();
    }

    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings =
            Map.of("bootstrap.servers", arguments[0], "metadata.max.age.ms", 2000, "delivery.timeout.ms", 45000);
        var input = new Scanner(System.in);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.partitionsFor("t");
            producer.send(new ProducerRecord<>("same-leader", "connect")).get();
            double retries = metric(producer, "record-retry-total");
            System.out.println("connected");

            input.nextLine();
            var first = producer.send(new ProducerRecord<>("t", "first"));
            while (producer.partitionsFor("t").get(0).leader().id() == Integer.parseInt(arguments[1])) Thread.sleep(10);
            var second = producer.send(new ProducerRecord<>("t", "second"));
            while (!second.isDone() && metric(producer, "record-retry-total") == retries) Thread.sleep(10);
            System.out.println("second sent");

            System.out.println("offsets " + first.get().offset() + " " + second.get().offset());
        }
    }
}
