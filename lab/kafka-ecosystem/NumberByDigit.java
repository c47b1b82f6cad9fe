import java.io.FileReader;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;

/** Writes "LINE COUNT" for each line: how many lines with its last digit there have been. */
public class NumberByDigit {
  public static void main(String[] args) throws Exception {
    var settings = new Properties();
    settings.load(new FileReader(args[0]));
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    var builder = new StreamsBuilder();
    builder
        .<String, String>stream("lines")
        .groupBy((key, line) -> line.substring(line.length() - 1))
        .aggregate(
            () -> "none 0",
            (digit, line, last) -> line + " " + (Long.parseLong(last.split(" ")[1]) + 1),
            Materialized.as("digits"))
        .toStream()
        .to("numbered");
    var streams = new KafkaStreams(builder.build(), settings);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    // Without its local files the store must be restored from the changelog.
    streams.cleanUp();
    streams.start();
  }
}
