import java.io.FileReader;
import java.util.Properties;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.ConfigurationUtils;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Copies lines into one topic for each way of naming transactions. After a failure INCREMENTING
 * probes for its open transactions, and POOLING lists them.
 */
public class CopyLines {
  public static void main(String[] args) throws Exception {
    var settings = new Properties();
    settings.load(new FileReader(args[0]));
    var bootstrap = (String) settings.remove("bootstrap.servers");
    var configuration = ConfigurationUtils.createConfiguration(settings);
    var flink = StreamExecutionEnvironment.createLocalEnvironment(configuration);
    var source =
        KafkaSource.<String>builder()
            .setBootstrapServers(bootstrap)
            .setTopics("lines")
            .setGroupId("flink")
            .setValueOnlyDeserializer(new SimpleStringSchema())
            .build();
    var lines = flink.fromSource(source, WatermarkStrategy.noWatermarks(), "lines").uid("lines");
    for (var naming : TransactionNamingStrategy.values()) {
      var topic = naming.name().toLowerCase();
      var records =
          KafkaRecordSerializationSchema.<String>builder()
              .setTopic(topic)
              .setValueSerializationSchema(new SimpleStringSchema())
              .build();
      var sink =
          KafkaSink.<String>builder()
              .setBootstrapServers(bootstrap)
              .setRecordSerializer(records)
              .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
              .setTransactionalIdPrefix(topic)
              .setTransactionNamingStrategy(naming)
              .build();
      lines.sinkTo(sink).uid(topic);
    }
    flink.execute("copy");
  }
}
