import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** Kafka's Java client, from 4.2 on, as a member of a share group: see ../README.md. */
public final class ShareClient {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static volatile boolean isStopped;

  public static void main(String[] arguments) throws Exception {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", arguments[0],
            "group.id", arguments[2],
            "share.acknowledgement.mode", "explicit",
            "max.poll.records", 10);
    Thread worker = Thread.currentThread();
    Thread stop = new Thread(() -> stop(worker));
    StringDeserializer text = new StringDeserializer();
    try (KafkaShareConsumer<String, String> consumer =
        new KafkaShareConsumer<>(settings, text, text)) {
      Runtime.getRuntime().addShutdownHook(stop);
      consumer.subscribe(List.of(arguments[1]));
      while (!isStopped) work(consumer, Long.parseLong(arguments[3]));
    } catch (RuntimeException failure) {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  private static void work(KafkaShareConsumer<String, String> consumer, long workMs)
      throws InterruptedException {
    ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(200));
    if (records.isEmpty()) return;
    for (ConsumerRecord<String, String> record : records) {
      Thread.sleep(workMs);
      consumer.acknowledge(record, answerTo(record));
    }
    boolean isConfirmed = consumer.commitSync().values().stream().allMatch(Optional::isEmpty);
    for (ConsumerRecord<String, String> record : records) {
      ObjectNode shown = JSON.createObjectNode().put("value", record.value());
      shown.put("attempt", record.deliveryCount().orElseThrow());
      System.out.println(shown.put("isConfirmed", isConfirmed));
    }
  }

  private static AcknowledgeType answerTo(ConsumerRecord<String, String> record) {
    if (record.value().startsWith("reject")) return AcknowledgeType.REJECT;
    boolean isFirst = record.deliveryCount().orElseThrow() == 1;
    boolean isReleased = isFirst && record.value().startsWith("release");
    return isReleased ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
  }

  private static void stop(Thread worker) {
    isStopped = true;
    try {
      worker.join();
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    }
  }
}
