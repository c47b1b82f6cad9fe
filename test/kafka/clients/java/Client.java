import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** Kafka's Java client, with every command of ../README.md. */
public final class Client {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final PrintStream OUTPUT = new PrintStream(System.out, true, StandardCharsets.UTF_8);

  public static void main(String[] arguments) throws Exception {
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", arguments[1]));
    String topic = arguments[2];
    switch (arguments[0]) {
      case "create" -> create(settings, topic, Integer.parseInt(arguments[3]));
      case "produce" -> produce(settings, topic, arguments[3]);
      case "transact" -> transact(settings, topic, arguments[3], arguments[4]);
      case "read" -> read(settings, topic, Long.parseLong(arguments[3]));
      case "consume" -> consume(settings, topic, arguments[3], Integer.parseInt(arguments[4]));
      case "join" -> join(settings, topic, arguments[3], arguments[4]);
      case "assign" -> assign(settings, topic, arguments[3], arguments[4]);
      case "nearby" -> {
        settings.put("client.rack", arguments[3]);
        read(settings, topic, 0);
      }
      default -> throw new IllegalArgumentException(arguments[0]);
    }
  }

  private static void create(Map<String, Object> settings, String topic, int partitions)
      throws Exception {
    try (Admin admin = Admin.create(settings)) {
      NewTopic created = new NewTopic(topic, Optional.of(partitions), Optional.empty());
      admin.createTopics(List.of(created)).all().get();
    }
  }

  private static void produce(Map<String, Object> settings, String topic, String codec)
      throws Exception {
    settings.put("compression.type", codec);
    StringSerializer text = new StringSerializer();
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings, text, text)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        producer.send(record(topic, JSON.readTree(line)), report(line));
      }
    }
  }

  private static org.apache.kafka.clients.producer.Callback report(String line) {
    return (place, failure) -> {
      if (failure == null) {
        OUTPUT.println(line);
      } else {
        failure.printStackTrace();
        Runtime.getRuntime().halt(1);
      }
    };
  }

  private static ProducerRecord<String, String> record(String topic, JsonNode sent) {
    long timestamp = sent.get("timestamp").longValue();
    String key = sent.get("key").stringValue();
    String value = sent.get("value").stringValue();
    ProducerRecord<String, String> record = new ProducerRecord<>(topic, null, timestamp, key, value);
    for (Map.Entry<String, JsonNode> header : sent.get("headers").properties()) {
      byte[] content = header.getValue().stringValue().getBytes(StandardCharsets.UTF_8);
      record.headers().add(header.getKey(), content);
    }
    return record;
  }

  private static void transact(Map<String, Object> settings, String topic, String id, String group)
      throws Exception {
    ConsumerGroupMetadata outsider;
    try (KafkaConsumer<String, String> consumer =
        consumer(new HashMap<>(settings), group, "classic")) {
      outsider = consumer.groupMetadata();
    }
    settings.put("transactional.id", id);
    StringSerializer text = new StringSerializer();
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings, text, text)) {
      producer.initTransactions();
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        String[] words = line.split(" ");
        switch (words[0]) {
          case "begin" -> producer.beginTransaction();
          case "send" -> producer.send(new ProducerRecord<>(topic, words[1])).get();
          case "offset" -> {
            OffsetAndMetadata offset = new OffsetAndMetadata(Long.parseLong(words[1]));
            producer.sendOffsetsToTransaction(Map.of(new TopicPartition(topic, 0), offset), outsider);
          }
          case "commit" -> producer.commitTransaction();
          case "abort" -> producer.abortTransaction();
          default -> throw new IllegalArgumentException(line);
        }
        OUTPUT.println(words[0]);
      }
    }
  }

  private static void read(Map<String, Object> settings, String topic, long sinceMs) {
    settings.put("isolation.level", "read_committed");
    KafkaConsumer<String, String> consumer = consumer(settings);
    Map<TopicPartition, Long> times =
        consumer.partitionsFor(topic).stream()
            .collect(
                Collectors.toMap(
                    each -> new TopicPartition(topic, each.partition()), each -> sinceMs));
    consumer.assign(times.keySet());
    consumer
        .offsetsForTimes(times)
        .forEach(
            (partition, found) -> {
              if (found == null) consumer.seekToEnd(List.of(partition));
              else consumer.seek(partition, found.offset());
            });
    showUntilStopped(consumer);
  }

  private static void consume(
      Map<String, Object> settings, String topic, String group, int sessionTimeoutMs) {
    settings.put("group.id", group);
    settings.put("auto.offset.reset", "earliest");
    settings.put("session.timeout.ms", sessionTimeoutMs);
    KafkaConsumer<String, String> consumer = consumer(settings);
    consumer.subscribe(List.of(topic));
    showUntilStopped(consumer);
  }

  private static void join(
      Map<String, Object> settings, String topic, String group, String protocol) {
    KafkaConsumer<String, String> consumer = consumer(settings, group, protocol);
    consumer.subscribe(List.of(topic));
    showUntilStopped(consumer);
  }

  private static void assign(
      Map<String, Object> settings, String topic, String group, String protocol) {
    KafkaConsumer<String, String> consumer = consumer(settings, group, protocol);
    consumer.assign(
        consumer.partitionsFor(topic).stream()
            .map(each -> new TopicPartition(topic, each.partition()))
            .toList());
    showUntilStopped(consumer);
  }

  private static KafkaConsumer<String, String> consumer(
      Map<String, Object> settings, String group, String protocol) {
    settings.put("group.id", group);
    settings.put("group.protocol", protocol);
    settings.put("auto.offset.reset", "earliest");
    return consumer(settings);
  }

  private static KafkaConsumer<String, String> consumer(Map<String, Object> settings) {
    StringDeserializer text = new StringDeserializer();
    return new KafkaConsumer<>(settings, text, text);
  }

  private static void showUntilStopped(KafkaConsumer<String, String> consumer) {
    Thread reader = Thread.currentThread();
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  consumer.wakeup();
                  try {
                    reader.join();
                  } catch (InterruptedException ended) {
                    Thread.currentThread().interrupt();
                  }
                }));
    try (consumer) {
      while (true) consumer.poll(Duration.ofSeconds(1)).forEach(Client::show);
    } catch (WakeupException stopped) {
      // SIGTERM ends the program here.
    }
  }

  private static void show(ConsumerRecord<String, String> record) {
    ObjectNode shown = JSON.createObjectNode();
    shown.put("partition", record.partition()).put("offset", record.offset());
    shown.put("key", record.key()).put("value", record.value());
    shown.put("timestamp", record.timestamp());
    ObjectNode headers = shown.putObject("headers");
    record
        .headers()
        .forEach(
            header -> headers.put(header.key(), new String(header.value(), StandardCharsets.UTF_8)));
    OUTPUT.println(shown);
  }
}
