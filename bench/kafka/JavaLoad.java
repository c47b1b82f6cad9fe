import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The load program for Kafka's Java client; load-client.ts says what it reads and prints. */
public record JavaLoad(String bootstrap, String topic, int valueBytes, int recordCount) {
  private static final long NS_PER_MS = 1_000_000;
  private static final byte[][] KEYS =
      IntStream.range(0, 10_000).mapToObj(n -> ("customer-" + n).getBytes()).toArray(byte[][]::new);

  public static void main(String[] args) {
    var words = new Scanner(System.in);
    while (words.hasNext()) {
      var phase = words.next();
      var load = new JavaLoad(words.next(), words.next(), words.nextInt(), words.nextInt());
      var timesMs = switch (phase) {
        case "produce" -> load.produce();
        case "replay" -> load.replay();
        default -> load.latency();
      };
      System.out.println(Arrays.toString(timesMs));
    }
  }

  private double[] produce() {
    // Nothing is compressed, so the content of a value does not matter.
    var values = new byte[1_000][valueBytes];
    Arrays.stream(values).forEach(new Random(1)::nextBytes);
    try (var producer = openProducer(5)) {
      long startNs = System.nanoTime();
      for (int at = 0; at < recordCount; at++) send(producer, at, values[at % values.length]);
      producer.flush();
      return new double[] {msSince(startNs)};
    }
  }

  private double[] replay() {
    return read((value, at) -> {});
  }

  private double[] latency() {
    var timesMs = new double[recordCount];
    var reading = CompletableFuture.runAsync(
        () -> read((value, at) -> timesMs[at] = msSince(ByteBuffer.wrap(value).getLong())));
    try (var producer = openProducer(0)) {
      long startNs = System.nanoTime();
      for (int at = 0; at < recordCount; at++) {
        LockSupport.parkNanos(startNs + at * NS_PER_MS - System.nanoTime());
        send(producer, at, ByteBuffer.allocate(valueBytes).putLong(System.nanoTime()).array());
      }
    }
    reading.join();
    return timesMs;
  }

  private KafkaProducer<byte[], byte[]> openProducer(int lingerMs) {
    var settings = Map.<String, Object>of(
        "bootstrap.servers", bootstrap, "acks", "all", "batch.size", 256 * 1024,
        "linger.ms", lingerMs);
    var bytes = new ByteArraySerializer();
    var producer = new KafkaProducer<>(settings, bytes, bytes);
    producer.partitionsFor(topic);
    return producer;
  }

  private void send(KafkaProducer<byte[], byte[]> producer, int at, byte[] value) {
    producer.send(new ProducerRecord<>(topic, KEYS[at % KEYS.length], value), (result, failure) -> {
      if (failure == null) return;
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
  }

  /** Reads every record of the topic. Returns the elapsed time in ms. */
  private double[] read(ObjIntConsumer<byte[]> onValue) {
    var settings =
        Map.<String, Object>of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest");
    var bytes = new ByteArrayDeserializer();
    try (var consumer = new KafkaConsumer<>(settings, bytes, bytes)) {
      var numbers = IntStream.range(0, consumer.partitionsFor(topic).size());
      consumer.assign(numbers.mapToObj(number -> new TopicPartition(topic, number)).toList());
      long startNs = System.nanoTime();
      for (int at = 0; at < recordCount; ) {
        for (var found : consumer.poll(Duration.ofSeconds(1))) onValue.accept(found.value(), at++);
      }
      var timesMs = new double[] {msSince(startNs)};
      // A plain close waits half a second for the last fetch.
      consumer.close(CloseOptions.timeout(Duration.ZERO));
      return timesMs;
    }
  }

  private static double msSince(long startNs) {
    return (double) (System.nanoTime() - startNs) / NS_PER_MS;
  }
}
