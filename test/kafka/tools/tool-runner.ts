import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";

/** What a tool printed, and how it ended. */
export interface ToolResult {
  readonly status: number;
  readonly output: string;
}

/** Kafka's tools by the names of their scripts. */
const CLASSES = {
  "kafka-topics": "org.apache.kafka.tools.TopicCommand",
  "kafka-configs": "org.apache.kafka.tools.ConfigCommand",
  "kafka-get-offsets": "org.apache.kafka.tools.GetOffsetShell",
  "kafka-log-dirs": "org.apache.kafka.tools.LogDirsCommand",
  "kafka-delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
  "kafka-consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
  "kafka-reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
  "kafka-leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
  "kafka-acls": "org.apache.kafka.tools.AclCommand",
  "kafka-transactions": "org.apache.kafka.tools.TransactionsCommand",
  "kafka-verifiable-producer": "org.apache.kafka.tools.VerifiableProducer",
} as const;

/** The name of a tool's script. */
export type ToolName = keyof typeof CLASSES;

const JVM = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];
/** Ends each answer, with the exit status in it. */
const ANSWER_END = /\f(-?\d+)\n/;

/** Runs Kafka's tools, one after the other, in one Java process. */
export class ToolRunner implements Disposable {
  readonly #process: ChildProcess;
  #printed = "";
  #answered: (() => void) | undefined;

  constructor(jars: string) {
    const source = join(import.meta.dirname, "ToolRunner.java");
    this.#process = spawn("java", [...JVM, "-cp", join(jars, "*"), source], {
      stdio: ["pipe", "pipe", "ignore"],
    });
    this.#process.stdout?.setEncoding("utf8").on("data", (text: string) => {
      this.#printed += text;
      this.#answered?.();
    });
    this.#process.once("exit", () => this.#answered?.());
  }

  /** Runs a tool against a broker. */
  async run(tool: ToolName, bootstrap: string, args: readonly string[]): Promise<ToolResult> {
    this.#printed = "";
    const words = [CLASSES[tool], "--bootstrap-server", bootstrap, ...args];
    this.#process.stdin?.write(`${words.join("\t")}\n`);
    for (;;) {
      const end = ANSWER_END.exec(this.#printed);
      if (end !== null) {
        return { status: Number(end[1]), output: this.#printed.slice(0, end.index) };
      }
      if (this.#process.exitCode !== null) throw new Error(`Java ended: ${this.#printed}`);
      await new Promise<void>((resolve) => {
        this.#answered = resolve;
      });
    }
  }

  [Symbol.dispose](): void {
    this.#process.kill("SIGKILL");
  }
}
