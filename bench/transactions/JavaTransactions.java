import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.UUID;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The load program for Kafka's Java client; workload.ts says what it reads and prints. */
public record JavaTransactions(String bootstrap, String topic, int count) {
  private static final byte[] VALUE = new byte[100];
  private static final int KEY_COUNT = 10_000;
  private static final int COMMIT_INTERVAL_MS = 100;

  public static void main(String[] args) throws InterruptedException {
    var words = new Scanner(System.in);
    while (words.hasNext()) {
      var step = words.next();
      var load = new JavaTransactions(words.next(), words.next(), words.nextInt());
      var timesMs = switch (step) {
        case "fill" -> load.fill();
        case "commits" -> load.commits(words.nextInt(), words.nextInt());
        default -> load.pipeline(words.next(), step.equals("exactly-once"));
      };
      System.out.println(Arrays.toString(timesMs));
    }
  }

  private double[] fill() {
    try (var producer = openProducer(false, 5)) {
      for (int at = 0; at < count; at++) send(producer, ("customer-" + at % KEY_COUNT).getBytes(), VALUE);
    }
    return new double[0];
  }

  private double[] commits(int partitionCount, int pauseMs) throws InterruptedException {
    var timesMs = new double[2 * count];
    try (var producer = openProducer(true, 0)) {
      for (int at = 0; at < count; at++) {
        Thread.sleep(pauseMs);
        long beginNs = System.nanoTime();
        producer.beginTransaction();
        for (int partition = 0; partition < partitionCount; partition++) {
          producer.send(new ProducerRecord<>(topic, partition, null, VALUE));
        }
        producer.flush();
        long commitNs = System.nanoTime();
        producer.commitTransaction();
        timesMs[2 * at] = msSince(commitNs);
        timesMs[2 * at + 1] = msSince(beginNs);
      }
    }
    return timesMs;
  }

  private double[] pipeline(String input, boolean isExactlyOnce) {
    var settings = Map.<String, Object>of(
        "bootstrap.servers", bootstrap, "group.id", UUID.randomUUID().toString(),
        "auto.offset.reset", "earliest", "enable.auto.commit", false,
        "isolation.level", "read_committed", "max.poll.records", 2_000);
    var bytes = new ByteArrayDeserializer();
    try (var consumer = new KafkaConsumer<>(settings, bytes, bytes);
        var producer = openProducer(isExactlyOnce, 5)) {
      consumer.subscribe(List.of(input));
      var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
      long startNs = 0, beginNs = 0;
      for (int readCount = 0; readCount < count; ) {
        var records = consumer.poll(Duration.ofMillis(COMMIT_INTERVAL_MS));
        if (records.isEmpty()) continue;
        if (readCount == 0) startNs = System.nanoTime();
        if (offsets.isEmpty()) {
          beginNs = System.nanoTime();
          if (isExactlyOnce) producer.beginTransaction();
        }
        for (var found : records) send(producer, found.key(), found.value());
        offsets.putAll(records.nextOffsets());
        readCount += records.count();
        if (readCount < count && msSince(beginNs) < COMMIT_INTERVAL_MS) continue;
        if (isExactlyOnce) {
          producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
          producer.commitTransaction();
        } else {
          producer.flush();
          consumer.commitSync(offsets);
        }
        offsets.clear();
      }
      var timesMs = new double[] {msSince(startNs)};
      // A plain close waits half a second for the last fetch.
      consumer.close(CloseOptions.timeout(Duration.ZERO));
      return timesMs;
    }
  }

  private KafkaProducer<byte[], byte[]> openProducer(boolean isTransactional, int lingerMs) {
    var settings = new HashMap<String, Object>(
        Map.of("bootstrap.servers", bootstrap, "batch.size", 256 * 1024, "linger.ms", lingerMs));
    if (isTransactional) settings.put("transactional.id", UUID.randomUUID().toString());
    var bytes = new ByteArraySerializer();
    var producer = new KafkaProducer<>(settings, bytes, bytes);
    producer.partitionsFor(topic);
    if (isTransactional) producer.initTransactions();
    return producer;
  }

  private void send(KafkaProducer<byte[], byte[]> producer, byte[] key, byte[] value) {
    producer.send(new ProducerRecord<>(topic, key, value), (result, failure) -> {
      if (failure == null) return;
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
  }

  private static double msSince(long startNs) {
    return (System.nanoTime() - startNs) / 1e6;
  }
}
