// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The producer of first_batch_test.py. Its arguments are the brokers and the id of the leader that will hang.
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

public class FirstBatch {
    static double metric(KafkaProducer<?, ?> producer, String name) {
        return (double) producer.metrics().values().stream()
            .filter(one -> one.metricName().name().equals(name) && one.metricName().group().equals("producer-metrics"))
            .findAny().orElseThrow().metricValue();
    }

    // A send to a partition that does not exist requests metadata until the producer is closed.
    static void keepRefreshingMetadata(KafkaProducer<String, String> producer) {
        CompletableFuture.runAsync(() -> producer.send(new ProducerRecord<>("other-leader", 1, null, "unsent")));
    }

    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "delivery.timeout.ms", 45000);
        var input = new Scanner(System.in);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.partitionsFor("t");
            producer.send(new ProducerRecord<>("same-leader", "connect")).get();
            producer.send(new ProducerRecord<>("other-leader", "connect")).get();
            double sent = metric(producer, "record-send-total");
            double retries = metric(producer, "record-retry-total");
            System.out.println("connected");

            input.nextLine();
            var first = producer.send(new ProducerRecord<>("t", "first"));
            // Metadata requests take an idle connection, so they begin only when that to the leader is busy.
            while (metric(producer, "record-send-total") == sent) Thread.sleep(10);
            keepRefreshingMetadata(producer);
            while (producer.partitionsFor("t").get(0).leader().id() == Integer.parseInt(arguments[1])) Thread.sleep(10);
            var second = producer.send(new ProducerRecord<>("t", "second"));
            while (!second.isDone() && metric(producer, "record-retry-total") == retries) Thread.sleep(10);
            System.out.println("second sent");

            System.out.println("offsets " + first.get().offset() + " " + second.get().offset());
        }
    }
}
