// SPDX-License-Identifier: Apache-2.0
// Castellan authors
// One instance of a Kafka Streams application: counts the words of a topic by way of a repartition topic and a store with its changelog.
// Says its state whenever that changes; the end of standard input ends it in good order.
//   WordCount BOOTSTRAP APPLICATION INPUT OUTPUT FOLDER
import java.util.Arrays;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.state.Stores;

public class WordCount {
    public static void main(String[] arguments) throws Exception {
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(arguments[2], Consumed.with(Serdes.ByteArray(), Serdes.String()))
            .flatMapValues(line -> Arrays.asList(line.split(" ")))
            .groupBy((key, word) -> word, Grouped.with(Serdes.String(), Serdes.String()))
            .count(Materialized.as(Stores.inMemoryKeyValueStore("counts")))
            .toStream().to(arguments[3], Produced.with(Serdes.String(), Serdes.Long()));

        Properties settings = new Properties();
        settings.put("bootstrap.servers", arguments[0]);
        settings.put("application.id", arguments[1]);
        settings.put("state.dir", arguments[4]);
        settings.put("commit.interval.ms", "100");
        settings.put("processing.guarantee", "exactly_once_v2");
        settings.put("producer.transaction.timeout.ms", "60000");
        settings.put("session.timeout.ms", "15000");  // an instance that ends does not leave its group
        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        streams.setStateListener((now, before) -> System.out.println(now));
        streams.start();
        while (System.in.read() >= 0) { }
        streams.close();
    }
}
