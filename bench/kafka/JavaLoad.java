import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The load program for Kafka's Java client; step.ts says what it reads and prints. Its argument is
 * the MiB of objects that it keeps alive.
 */
public record JavaLoad(
    String bootstrap, String topic, int valueBytes, int amount, String codec, int partitionCount,
    int batchBytes) {
  private static final long NS_PER_MS = 1_000_000;
  /** The client takes a whole batch of it for each partition, and more for those in flight. */
  private static final int BUFFER_BYTES = 64 * 1024 * 1024;
  private static final byte[][] KEYS =
      IntStream.range(0, 10_000).mapToObj(n -> ("customer-" + n).getBytes()).toArray(byte[][]::new);
  private static final String[] WORDS =
      {"kettle", "lantern", "copper", "harbour", "orchard", "saddle", "meadow", "thimble"};
  private static final int CALLERS_PER_PROCESS = 16;
  private static final List<Header> HEADERS = List.of(
      new RecordHeader("type", "OrderPlaced".getBytes()),
      new RecordHeader("correlation-id", "4bf92f3577b34da6".getBytes()));
  private static final ObjectMapper JSON = new ObjectMapper();
  /** An entity takes 108 bytes, with its string, its array and its place in the list. */
  private static final int ENTITIES_PER_MIB = 9_700;
  private static List<Entity> liveEntities;

  private record Entity(String id, int[] lines, int cents) {}

  public static void main(String[] args) throws Exception {
    liveEntities = IntStream.range(0, Integer.parseInt(args[0]) * ENTITIES_PER_MIB)
        .mapToObj(n -> new Entity("entity-" + n, new int[] {n}, n)).toList();
    var words = new Scanner(System.in);
    while (words.hasNext()) {
      var phase = words.next();
      var load = new JavaLoad(
          words.next(), words.next(), words.nextInt(), words.nextInt(), words.next(),
          words.nextInt(), words.nextInt());
      var answer = switch (phase) {
        case "send", "sendBatch" -> load.produce();
        case "awaitSend" -> load.awaitSend();
        case "fill", "fillSingly" -> load.fill(phase.equals("fillSingly"), null);
        case "fillWithHeaders" -> load.fill(true, HEADERS);
        case "replayJson" -> load.read(false, (value, at) -> parse(value));
        case "replay", "group" -> load.read(phase.equals("group"), (value, at) -> {});
        case "latency" -> load.latency();
        default -> throw new IllegalArgumentException("this client has no phase " + phase);
      };
      System.out.println(Arrays.toString(answer));
    }
  }

  private double[] produce() {
    var values = documents();
    // With many partitions a batch needs longer to fill.
    try (var producer = openProducer(partitionCount > 100 ? 100 : 5)) {
      long startNs = System.nanoTime();
      int at = 0;
      do {
        for (int end = at + 500; at < end; at++) send(producer, at, values[at % values.length]);
      } while (msSince(startNs) < amount);
      producer.flush();
      return new double[] {msSince(startNs), at};
    }
  }

  /** Each caller is a thread, and all share one producer. */
  private double[] awaitSend() throws Exception {
    var values = documents();
    var threads = Executors.newFixedThreadPool(CALLERS_PER_PROCESS);
    // A broker handles one request of a connection at a time. More in flight only makes each smaller.
    try (var producer = openProducer(0, Map.of("max.in.flight.requests.per.connection", 1))) {
      var count = new AtomicInteger();
      long startNs = System.nanoTime();
      Callable<Void> caller = () -> {
        do {
          int at = count.getAndIncrement();
          send(producer, at, values[at % values.length]).get();
        } while (msSince(startNs) < amount);
        return null;
      };
      for (var end : threads.invokeAll(Collections.nCopies(CALLERS_PER_PROCESS, caller))) end.get();
      return new double[] {msSince(startNs), count.get()};
    } finally {
      threads.shutdown();
    }
  }

  private double[] fill(boolean isSingly, List<Header> headers) {
    var values = documents();
    // A request has one batch for each partition, so waiting for the replicas would take too long.
    // The small buffer keeps records from expiring in it.
    var singly = Map.<String, Object>of(
        "batch.size", 0, "acks", "1", "enable.idempotence", false, "buffer.memory", 1024 * 1024);
    try (var producer = isSingly ? openProducer(0, singly) : openProducer(5)) {
      long startNs = System.nanoTime();
      for (int at = 0; at < amount; at++) send(producer, at, values[at % values.length], headers);
      producer.flush();
      return new double[] {msSince(startNs), amount};
    }
  }

  /** Builds a tree, as `JSON.parse` does. */
  private static void parse(byte[] value) {
    try {
      if (!JSON.readTree(value).path("amount").isInt()) throw new IOException("no amount");
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** The same bytes as `recordPool` of ../canonical/records.ts has. */
  private byte[][] documents() {
    return IntStream.range(0, 1_000).mapToObj(this::document).toArray(byte[][]::new);
  }

  private byte[] document(int number) {
    var text = new StringBuilder("{\"order\":" + number + ",\"state\":\"placed\"");
    text.append(",\"amount\":").append(number * 7919 % 100_000).append(",\"note\":\"");
    for (int at = number; text.length() < valueBytes; at = (at * 31 + 7) % 1_000_003) {
      text.append(WORDS[at % WORDS.length]).append(' ');
    }
    return (text.substring(0, valueBytes - 2) + "\"}").getBytes();
  }

  private double[] latency() {
    var timesMs = new double[amount];
    var reading = CompletableFuture.runAsync(
        () -> read(false, (value, at) -> timesMs[at] = msSince(ByteBuffer.wrap(value).getLong())));
    try (var producer = openProducer(0)) {
      long startNs = System.nanoTime();
      for (int at = 0; at < amount; at++) {
        LockSupport.parkNanos(startNs + at * NS_PER_MS - System.nanoTime());
        send(producer, at, ByteBuffer.allocate(valueBytes).putLong(System.nanoTime()).array());
      }
    }
    reading.join();
    return timesMs;
  }

  private KafkaProducer<byte[], byte[]> openProducer(int lingerMs) {
    return openProducer(lingerMs, Map.of());
  }

  private KafkaProducer<byte[], byte[]> openProducer(int lingerMs, Map<String, Object> changes) {
    // Without linger batches stay small, and large buffers would only cost time.
    int sizeBytes = lingerMs == 0 ? 16 * 1024 : BUFFER_BYTES / (2 * partitionCount);
    var settings = new HashMap<String, Object>(Map.of(
        "bootstrap.servers", bootstrap, "acks", "all", "linger.ms", lingerMs,
        "batch.size", Math.min(batchBytes, sizeBytes), "buffer.memory", BUFFER_BYTES,
        "max.request.size", 8 * 1024 * 1024, "compression.type", codec));
    settings.putAll(changes);
    var bytes = new ByteArraySerializer();
    var producer = new KafkaProducer<>(settings, bytes, bytes);
    producer.partitionsFor(topic);
    return producer;
  }

  private Future<RecordMetadata> send(KafkaProducer<byte[], byte[]> producer, int at, byte[] value) {
    return send(producer, at, value, null);
  }

  private Future<RecordMetadata> send(
      KafkaProducer<byte[], byte[]> producer, int at, byte[] value, List<Header> headers) {
    var record = new ProducerRecord<byte[], byte[]>(topic, null, KEYS[at % KEYS.length], value, headers);
    return producer.send(record, (result, failure) -> {
      if (failure == null) return;
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
  }

  /** Reads every record of the topic. A group's time begins with its first records. */
  private double[] read(boolean isGroup, ObjIntConsumer<byte[]> onValue) {
    var settings = new HashMap<String, Object>(
        Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest"));
    if (isGroup) settings.put("group.id", UUID.randomUUID().toString());
    var bytes = new ByteArrayDeserializer();
    try (var consumer = new KafkaConsumer<>(settings, bytes, bytes)) {
      var numbers = IntStream.range(0, consumer.partitionsFor(topic).size());
      if (isGroup) consumer.subscribe(List.of(topic));
      else consumer.assign(numbers.mapToObj(number -> new TopicPartition(topic, number)).toList());
      long startNs = System.nanoTime();
      for (int at = 0; at < amount; ) {
        var records = consumer.poll(Duration.ofSeconds(1));
        if (isGroup && at == 0) startNs = System.nanoTime();
        for (var found : records) onValue.accept(found.value(), at++);
      }
      var answer = new double[] {msSince(startNs), amount};
      // A plain close waits half a second for the last fetch.
      consumer.close(CloseOptions.timeout(Duration.ZERO));
      return answer;
    }
  }

  private static double msSince(long startNs) {
    return (double) (System.nanoTime() - startNs) / NS_PER_MS;
  }
}
