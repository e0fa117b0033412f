// SPDX-License-Identifier: Apache-2.0
// Castellan authors

import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

/** The clients of coordinators.py: (transactions | join) BOOTSTRAP TOPIC PARTITIONS AT_ONCE [SECONDS]. Prints AT_ONCE numbers. */
public class Coordinators {
    static final ExecutorService threads = Executors.newCachedThreadPool();
    static String bootstrap, topic;
    static int partitions;

    public static void main(String[] arguments) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, problem) -> {
            problem.printStackTrace();
            System.exit(1);
        });
        bootstrap = arguments[1];
        topic = arguments[2];
        partitions = Integer.parseInt(arguments[3]);
        List<Callable<Long>> work = new ArrayList<>();
        for (int i = 0; i < Integer.parseInt(arguments[4]); i++) {
            int number = i;
            work.add(() -> arguments[0].equals("join") ? join(number) : transact(number, Long.parseLong(arguments[5])));
        }
        for (Future<Long> result : threads.invokeAll(work)) System.out.println(result.get());
        System.exit(0);
    }

    /** How many transactions were committed, each of a record to two partitions. */
    static long transact(int number, long seconds) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "transactional.id", "bench-" + number);
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.initTransactions();
            long committed = 0;
            for (long end = System.nanoTime() + seconds * 1_000_000_000; System.nanoTime() < end; committed++) {
                producer.beginTransaction();
                for (int i = 0; i < 2; i++) producer.send(new ProducerRecord<>(topic, (number + i) % partitions, null, new byte[100]));
                producer.flush();  // on a busy machine the client can else send EndTxn before the records
                producer.commitTransaction();
            }
            return committed;
        }
    }

    /** Milliseconds from the subscription of a group's tenth member to its first record. */
    static long join(int number) throws Exception {
        Random random = new Random(number);
        List<Member> nine = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            nine.add(new Member("join-" + number));
            Thread.sleep(random.nextInt(1100));
        }
        while (nine.stream().mapToInt(member -> member.assigned).sum() != partitions
                || nine.stream().anyMatch(member -> member.assigned < partitions / 9 || member.assigned > partitions / 9 + 1)) {
            Thread.sleep(50);
        }
        // The group is at rest for a heartbeat, and the tenth comes at any time between two.
        Thread.sleep(5000 + random.nextInt(5000));
        return new Member("join-" + number).firstRecord.get();
    }

    static class Member {
        final CompletableFuture<Long> firstRecord = new CompletableFuture<>();
        volatile int assigned;

        Member(String group) {
            Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", group, "group.protocol", "consumer",
                    "auto.offset.reset", "earliest", "enable.auto.commit", false);
            var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            threads.execute(() -> {
                long joined = System.nanoTime();
                consumer.subscribe(List.of(topic));
                while (true) {
                    if (!consumer.poll(Duration.ofMillis(100)).isEmpty()) firstRecord.complete((System.nanoTime() - joined) / 1_000_000);
                    assigned = consumer.assignment().size();
                }
            });
        }
    }
}
