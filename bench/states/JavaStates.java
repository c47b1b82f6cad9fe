import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Properties;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.processor.internals.DefaultKafkaClientSupplier;
import org.apache.kafka.streams.state.Stores;

/**
 * The load program for Kafka Streams; workload.ts says what it reads and prints. Its arguments are
 * the broker and a directory for the files of Kafka Streams.
 */
public record JavaStates(String bootstrap, String directory) {
  private static final byte[] VALUE = new byte[100];
  private static final String KEY_PREFIX = "customer-";
  private static final String STORE = "counts";

  public static void main(String[] args) {
    // The threads of Kafka Streams would keep a failed program alive.
    Thread.setDefaultUncaughtExceptionHandler((_, failure) -> halt(failure));
    var load = new JavaStates(args[0], args[1]);
    Instance instance = null;
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      var words = new Scanner(lines.nextLine());
      var answer = switch (words.next()) {
        case "fill" -> load.fill(words.next(), words.nextInt(), words.nextInt());
        case "start" -> {
          instance = new Instance(load, words.next(), words.next(), words.nextInt());
          yield instance.start();
        }
        case "finish" -> instance.finish();
        case "heap" -> heap();
        case "stop" -> instance.stop();
        default -> load.counts(words.next(), words.nextInt());
      };
      System.out.println(Arrays.toString(answer));
    }
    System.exit(0);
  }

  private double[] fill(String topic, int count, int keyCount) {
    var settings = Map.<String, Object>of("bootstrap.servers", bootstrap, "batch.size", 256 * 1024);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new ByteArraySerializer())) {
      for (int at = 0; at < count; at++) {
        producer.send(new ProducerRecord<>(topic, KEY_PREFIX + at % keyCount, VALUE), (_, failure) -> {
          if (failure != null) halt(failure);
        });
      }
    }
    return new double[0];
  }

  private double[] counts(String group, int keyCount) {
    var topic = group + "-" + STORE + "-changelog";
    var found = new double[keyCount];
    try (var committed = openConsumer("read_committed"); var all = openConsumer("read_uncommitted")) {
      var partitions = all.partitionsFor(topic).stream()
          .map(each -> new TopicPartition(topic, each.partition())).toList();
      // Kafka writes a transaction's markers after its response, so the committed end may lag.
      var ends = all.endOffsets(partitions);
      committed.assign(partitions);
      while (partitions.stream().anyMatch(each -> committed.position(each) < ends.get(each))) {
        for (var state : committed.poll(Duration.ofMillis(20))) {
          found[Integer.parseInt(state.key().substring(KEY_PREFIX.length()))] = state.value();
        }
      }
    }
    return found;
  }

  private KafkaConsumer<String, Long> openConsumer(String isolation) {
    var settings = Map.<String, Object>of(
        "bootstrap.servers", bootstrap, "auto.offset.reset", "earliest",
        "isolation.level", isolation, "fetch.max.wait.ms", 20);
    return new KafkaConsumer<>(settings, new StringDeserializer(), new LongDeserializer());
  }

  private static double[] heap() {
    System.gc();
    return new double[] {ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed()};
  }

  private static void halt(Throwable failure) {
    failure.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  private record Moment(long timeNs, long cpuNs) {
    private static final OperatingSystemMXBean SYSTEM =
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

    Moment() {
      this(System.nanoTime(), SYSTEM.getProcessCpuTime());
    }
  }

  /** A counting application. It supplies the producer, because no listener reports commits. */
  private static final class Instance extends DefaultKafkaClientSupplier {
    private final Moment created = new Moment();
    private final CompletableFuture<Moment> first = new CompletableFuture<>();
    private final CompletableFuture<Moment> committed = new CompletableFuture<>();
    private final int newCount;
    private final KafkaStreams streams;
    /** Only the stream thread uses it, which both handles events and commits. */
    private int handledCount;

    Instance(JavaStates load, String group, String input, int newCount) {
      this.newCount = newCount;
      var builder = new StreamsBuilder();
      builder.stream(input, Consumed.with(Serdes.String(), Serdes.ByteArray()))
          .peek((_, _) -> {
            if (handledCount++ == 0) first.complete(new Moment());
          })
          .groupByKey()
          .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore(STORE)).withCachingEnabled());
      var settings = new Properties();
      settings.putAll(Map.of(
          "bootstrap.servers", load.bootstrap, "application.id", group, "state.dir", load.directory,
          "processing.guarantee", "exactly_once_v2", "commit.interval.ms", 100));
      streams = new KafkaStreams(builder.build(), settings, this);
      streams.setUncaughtExceptionHandler(failure -> {
        halt(failure);
        return null;
      });
    }

    @Override
    public Producer<byte[], byte[]> getProducer(Map<String, Object> settings) {
      return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer()) {
        @Override
        public void commitTransaction() {
          super.commitTransaction();
          if (handledCount >= newCount) committed.complete(new Moment());
        }
      };
    }

    double[] start() {
      streams.start();
      return new double[] {(first.join().timeNs - created.timeNs) / 1e6};
    }

    double[] finish() {
      Moment begin = first.join(), end = committed.join();
      return new double[] {(end.timeNs - begin.timeNs) / 1e6, (end.cpuNs - begin.cpuNs) / 1e3};
    }

    /** By default the member stays in its group, and its successor waits for the session's timeout. */
    double[] stop() {
      streams.close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
      return new double[0];
    }
  }
}
