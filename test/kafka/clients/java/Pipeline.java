import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's Java client as a pipeline: see ../README.md. */
public final class Pipeline {
  public static void main(String[] arguments) {
    String bootstrap = arguments[0], input = arguments[1], output = arguments[2];
    Map<String, Object> reading =
        Map.of(
            "bootstrap.servers", bootstrap,
            "group.id", arguments[3],
            "isolation.level", "read_committed",
            "enable.auto.commit", false,
            "auto.offset.reset", "earliest",
            "session.timeout.ms", 6_000,
            "heartbeat.interval.ms", 1_000);
    Map<String, Object> writing =
        Map.of("bootstrap.servers", bootstrap, "transactional.id", arguments[4]);
    var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
    var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    consumer.subscribe(List.of(input));
    while (true) {
      ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(1));
      if (records.isEmpty()) continue;
      producer.beginTransaction();
      for (var record : records) {
        String value = record.value() + "|copied";
        producer.send(new ProducerRecord<>(output, record.partition(), null, value));
      }
      producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
      producer.commitTransaction();
    }
  }
}
