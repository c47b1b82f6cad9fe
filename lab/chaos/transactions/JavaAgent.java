import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Makes calls of Kafka's Java client for java-library.ts. It reads lines "CALL CLIENT COMMAND
 * ARGUMENT..." and prints "CALL ok RESULT" or "CALL failed REASON"; before that, a reader prints
 * "CALL record PARTITION OFFSET VALUE". A client's commands begin in their order.
 */
public final class JavaAgent {
  private static final Map<String, ExecutorService> THREADS = new HashMap<>();
  private static final Map<String, KafkaProducer<String, String>> PRODUCERS = new ConcurrentHashMap<>();
  private static final Map<String, KafkaConsumer<String, String>> READERS = new ConcurrentHashMap<>();

  public static void main(String[] arguments) {
    var lines = new Scanner(System.in);
    while (lines.hasNextLine()) {
      var words = List.of(lines.nextLine().split(" "));
      String call = words.get(0), client = words.get(1), command = words.get(2);
      if (command.equals("close")) {
        new Thread(() -> close(client)).start();
        THREADS.remove(client).shutdown();
        continue;
      }
      THREADS.computeIfAbsent(client, name -> Executors.newSingleThreadExecutor()).execute(() -> {
        try {
          run(call, client, command, words.subList(3, words.size()));
        } catch (RuntimeException failure) {
          answer(call, "", failure);
        }
      });
    }
    Runtime.getRuntime().halt(0);
  }

  private static void run(String call, String client, String command, List<String> words) {
    var producer = PRODUCERS.get(client);
    switch (command) {
      case "start" -> start(client, settings(words));
      case "begin" -> producer.beginTransaction();
      case "send" -> {
        int partition = Integer.parseInt(words.get(1));
        producer.send(
            new ProducerRecord<>(words.get(0), partition, null, words.get(2)),
            (place, failure) -> answer(call, failure == null ? place.offset() : "", failure));
        return;
      }
      case "offset" -> {
        var offset = new OffsetAndMetadata(Long.parseLong(words.get(2)));
        var offsets = Map.of(new TopicPartition(words.get(1), 0), offset);
        producer.sendOffsetsToTransaction(offsets, memberless(words.get(0)));
      }
      case "commit" -> producer.commitTransaction();
      case "abort" -> producer.abortTransaction();
      case "read" -> read(call, client, words);
      default -> throw new IllegalArgumentException(command);
    }
    answer(call, "", null);
  }

  private static void start(String client, Map<String, Object> settings) {
    var text = new StringSerializer();
    PRODUCERS.put(client, new KafkaProducer<>(settings, text, text));
    PRODUCERS.get(client).initTransactions();
  }

  @SuppressWarnings("removal")
  private static ConsumerGroupMetadata memberless(String group) {
    return new ConsumerGroupMetadata(group);
  }

  private static void read(String call, String client, List<String> words) {
    var text = new StringDeserializer();
    var reader = new KafkaConsumer<>(settings(words.subList(2, words.size())), text, text);
    READERS.put(client, reader);
    var partitions = IntStream.range(0, Integer.parseInt(words.get(1)));
    reader.assign(partitions.mapToObj(at -> new TopicPartition(words.get(0), at)).toList());
    try {
      while (true) {
        for (var found : reader.poll(Duration.ofSeconds(1))) {
          System.out.println(
              call + " record " + found.partition() + " " + found.offset() + " " + found.value());
        }
      }
    } catch (WakeupException closed) {
      // The command "close" ends the loop here.
    } finally {
      reader.close(CloseOptions.timeout(Duration.ZERO));
    }
  }

  private static void close(String client) {
    if (READERS.containsKey(client)) READERS.remove(client).wakeup();
    if (PRODUCERS.containsKey(client)) PRODUCERS.remove(client).close(Duration.ZERO);
  }

  private static Map<String, Object> settings(List<String> words) {
    var settings = new HashMap<String, Object>();
    for (var word : words) settings.put(word.split("=")[0], word.split("=")[1]);
    return settings;
  }

  private static void answer(String call, Object result, Exception failure) {
    if (failure == null) System.out.println(call + " ok " + result);
    else System.out.println(call + " failed " + (failure + " " + failure.getCause()).replace('\n', ' '));
  }
}
