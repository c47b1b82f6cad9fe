import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.*;

/** The clients of a cluster that is about to be left. Answers each line of its input with one line. */
public class OldCluster {
  static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");
  static String bootstrap;
  static volatile boolean isLive;
  static Thread live;
  static KafkaProducer<String, String> holder;

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ");
      String answer = "";
      switch (words[0]) {
        case "fill" -> fill(words[1]);
        case "go" -> (live = new Thread(OldCluster::produceLive)).start();
        case "stop" -> {
          isLive = false;
          live.join();
        }
        case "open" -> {
          // Kafka would abort it after a minute, which the test takes on a busy machine.
          holder = producer(Map.of("transactional.id", "holder", "transaction.timeout.ms", 900_000));
          holder.initTransactions();
          holder.beginTransaction();
          holder.send(record("paid", 0, "held", 0)).get();
        }
        case "abort" -> {
          holder.abortTransaction();
          holder.close();
        }
        case "consume" -> answer = consume(words[1], words[2], Integer.parseInt(words[3]));
        case "narrow" -> {
          try (var admin = admin()) {
            var right = acl(ResourceType.CLUSTER, "kafka-cluster", "mover", AclOperation.DESCRIBE, AclPermissionType.ALLOW);
            admin.deleteAcls(List.of(right.toFilter())).all().get();
          }
        }
        case "groups" -> {
          try (var admin = admin()) {
            var ids = admin.listGroups().all().get().stream().map(GroupListing::groupId);
            answer = String.join(" ", ids.sorted().toList());
          }
        }
        default -> throw new IllegalArgumentException(line);
      }
      System.out.println(answer);
    }
  }

  static void fill(String password) throws Exception {
    try (var admin = admin()) {
      var compacted = Map.of("cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0");
      admin.createTopics(List.of(
          topic("codecs", 5, Map.of()),
          topic("history", 2, Map.of("compression.type", "zstd")),
          topic("latest", 1, compacted),
          topic("paid", 2, Map.of()),
          topic("stamped", 1, Map.of("message.timestamp.type", "LogAppendTime")),
          topic("large", 1, Map.of("max.message.bytes", "12000000")),
          topic("live", 3, Map.of()))).all().get();
      secure(admin, password);
      for (String codec : CODECS) {
        try (var producer = producer(Map.of("compression.type", codec))) {
          for (int n = 0; n < 500; n++) producer.send(record("codecs", CODECS.indexOf(codec), "k" + n, n));
        }
      }
      try (var producer = producer(Map.of("max.request.size", 12_000_000))) {
        for (int n = 0; n < 2000; n++) producer.send(record("history", n % 2, null, n));
        for (int n = 0; n < 50; n++) producer.send(record("stamped", 0, "k", n));
        for (int size : List.of(10, 10_000_000, 10)) producer.send(new ProducerRecord<>("large", "x".repeat(size)));
      }
      admin.deleteRecords(Map.of(
          new TopicPartition("history", 0), RecordsToDelete.beforeOffset(333),
          new TopicPartition("history", 1), RecordsToDelete.beforeOffset(1000))).all().get();
    }
    try (var producer = producer(Map.of("transactional.id", "filler", "compression.type", "lz4"))) {
      producer.initTransactions();
      for (int round = 0; round < 12; round++) {
        producer.beginTransaction();
        for (int n = 0; n < 20; n++) {
          producer.send(record("paid", n % 2, "k" + n, round));
          producer.send(record("latest", 0, n % 3 == 0 ? "once" + round + "." + n : "k" + n, round));
        }
        if (round > 6) producer.send(new ProducerRecord<>("latest", "once" + (round - 7) + ".0", null));
        end(producer, round % 3 != 2);
        Thread.sleep(120);
      }
    }
  }

  /** The importer gets the rights that the manual names, and no others. */
  static void secure(Admin admin, String password) throws Exception {
    for (var mechanism : List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512)) {
      var info = new ScramCredentialInfo(mechanism, 4096);
      admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("mover", info, password))).all().get();
    }
    admin.createAcls(List.of(
        acl(ResourceType.TOPIC, "*", "mover", AclOperation.READ, AclPermissionType.ALLOW),
        acl(ResourceType.TOPIC, "*", "mover", AclOperation.DESCRIBE_CONFIGS, AclPermissionType.ALLOW),
        acl(ResourceType.CLUSTER, "kafka-cluster", "mover", AclOperation.DESCRIBE, AclPermissionType.ALLOW),
        acl(ResourceType.GROUP, "*", "mover", AclOperation.DESCRIBE, AclPermissionType.ALLOW),
        acl(ResourceType.TOPIC, "paid", "guest", AclOperation.READ, AclPermissionType.DENY))).all().get();
  }

  static void produceLive() {
    isLive = true;
    try (var plain = producer(Map.of("compression.type", "snappy"));
        var transacting = producer(Map.of("transactional.id", "live"))) {
      transacting.initTransactions();
      for (int round = 0; isLive; round++) {
        transacting.beginTransaction();
        for (int n = 0; n < 15; n++) (n % 2 == 0 ? plain : transacting).send(record("live", n % 3, "k" + n, round));
        end(transacting, round % 4 != 0);
        Thread.sleep(20);
      }
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    }
  }

  /** Reads "live" in a group, up to a count or else to its end, and returns "partition:offset" of each record. */
  static String consume(String brokers, String protocol, int count) {
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", brokers, "group.id", protocol, "group.protocol", protocol,
        "isolation.level", "read_committed", "auto.offset.reset", "earliest",
        "enable.auto.commit", false, "max.poll.records", 7);
    var seen = new ArrayList<String>();
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("live"));
      while (count > 0 ? seen.size() < count : !isAtEnd(consumer)) {
        for (var record : consumer.poll(Duration.ofMillis(100))) seen.add(record.partition() + ":" + record.offset());
      }
      consumer.commitSync();
    }
    return String.join(" ", seen);
  }

  static boolean isAtEnd(KafkaConsumer<?, ?> consumer) {
    var owned = consumer.assignment();
    return owned.size() == 3 && owned.stream().allMatch(one -> consumer.currentLag(one).orElse(1) == 0);
  }

  static void end(KafkaProducer<?, ?> producer, boolean commits) {
    producer.flush();
    if (commits) producer.commitTransaction();
    else producer.abortTransaction();
  }

  static ProducerRecord<String, String> record(String topic, int partition, String key, int n) {
    var record = new ProducerRecord<>(topic, partition, key, "value " + n + " of " + topic);
    record.headers().add("n", Integer.toString(n).getBytes(StandardCharsets.UTF_8)).add("none", null);
    return record;
  }

  static AclBinding acl(ResourceType type, String name, String user, AclOperation operation, AclPermissionType permission) {
    var entry = new AccessControlEntry("User:" + user, "*", operation, permission);
    return new AclBinding(new ResourcePattern(type, name, PatternType.LITERAL), entry);
  }

  static NewTopic topic(String name, int partitions, Map<String, String> settings) {
    return new NewTopic(name, partitions, (short) 1).configs(settings);
  }

  static Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", bootstrap));
  }

  static KafkaProducer<String, String> producer(Map<String, Object> more) {
    var settings = new HashMap<>(more);
    settings.put("bootstrap.servers", bootstrap);
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }
}
