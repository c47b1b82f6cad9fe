import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs Kafka's command line tools in one virtual machine, because each start of Java costs a second.
 * A line of the input is a class and its arguments, divided by tabs. The answer is what the tool
 * printed, then a form feed, the exit status and a line feed.
 */
public final class ToolRunner {
  /** Ends a tool where its process would end. */
  private static final class Ended extends RuntimeException {}

  private static Integer exitStatus;

  public static void main(String[] arguments) throws Exception {
    Exit.setExitProcedure((status, message) -> exit(status));
    Exit.setHaltProcedure((status, message) -> exit(status));
    PrintStream answers = System.out;
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      String[] words = line.split("\t", -1);
      ByteArrayOutputStream printed = new ByteArrayOutputStream();
      PrintStream capture = new PrintStream(printed, true, StandardCharsets.UTF_8);
      System.setOut(capture);
      System.setErr(capture);
      int status = run(words[0], Arrays.copyOfRange(words, 1, words.length));
      answers.write(printed.toByteArray());
      answers.print("\f" + status + "\n");
      answers.flush();
    }
  }

  /** Some tools catch the exception and print more, which a process that has ended cannot. */
  private static void exit(int status) {
    if (exitStatus == null) exitStatus = status;
    PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream());
    System.setOut(nowhere);
    System.setErr(nowhere);
    throw new Ended();
  }

  private static int run(String tool, String[] arguments) throws Exception {
    exitStatus = null;
    try {
      Class.forName(tool).getMethod("main", String[].class).invoke(null, (Object) arguments);
      return exitStatus == null ? 0 : exitStatus;
    } catch (InvocationTargetException thrown) {
      if (exitStatus != null) return exitStatus;
      thrown.getCause().printStackTrace();
      return 1;
    }
  }
}
