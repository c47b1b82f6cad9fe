import type { ToolName } from "./tool-runner.ts";

/** One command. The steps build on each other. */
export interface ToolStep {
  /** The command line, as one would type it. `{offsets}` and `{moves}` are files for the tools. */
  readonly command: string;
  /** Why the output differs from that with Apache Kafka. */
  readonly difference?: string;
  /** The command is repeated until it prints this. */
  readonly until?: string;
}

const READERS = "--entity-type groups --entity-name readers";
const REASSIGN = "kafka-reassign-partitions --reassignment-json-file {moves}";

/** Commands about topics, settings, records and disks, also mistaken ones. */
export const TOOL_STEPS: readonly ToolStep[] = [
  { command: "kafka-topics --list" },
  { command: "kafka-topics --create --topic orders --partitions 3 --config retention.ms=100000" },
  { command: "kafka-topics --create --topic orders" },
  { command: "kafka-topics --create --topic orders --if-not-exists" },
  { command: "kafka-topics --create --topic a/b" },
  { command: "kafka-topics --create --topic a.b" },
  { command: "kafka-topics --create --topic a_b" },
  { command: "kafka-topics --create --topic wrong --replication-factor 5" },
  { command: "kafka-topics --create --topic wrong --config no.such.setting=1" },
  { command: "kafka-topics --create --topic wrong --config retention.ms=soon" },
  { command: "kafka-topics --create --topic short --config min.insync.replicas=2" },
  { command: "kafka-topics --create --topic compacted --config cleanup.policy=compact" },
  { command: "kafka-topics --create --topic placed --replica-assignment 1,1" },
  { command: "kafka-topics --create --topic one --config flush.ms=1000" },
  { command: "kafka-topics --alter --topic orders --partitions 2" },
  { command: "kafka-topics --alter --topic orders --partitions 5" },
  { command: "kafka-topics --alter --topic nothing --partitions 5" },
  { command: "kafka-topics --describe --topic orders" },
  { command: "kafka-topics --describe --topic nothing" },
  { command: "kafka-topics --describe --under-replicated-partitions" },
  { command: "kafka-topics --describe --unavailable-partitions" },
  { command: "kafka-topics --describe --topic orders --at-min-isr-partitions" },
  { command: "kafka-topics --describe --topic orders --under-min-isr-partitions" },

  { command: "kafka-configs --describe --entity-type topics --entity-name orders" },
  { command: "kafka-configs --describe --entity-type topics --entity-name one" },
  { command: "kafka-configs --describe --entity-type topics --entity-name nothing" },
  {
    command: "kafka-configs --describe --all --entity-type topics --entity-name one",
    difference: "the defaults of retention, of the largest batch and of late timestamps",
  },
  {
    command:
      "kafka-configs --alter --entity-type topics --entity-name orders --add-config " +
      "retention.ms=5000,segment.ms=60000",
  },
  {
    command:
      "kafka-configs --alter --entity-type topics --entity-name orders --delete-config retention.ms",
  },
  {
    command:
      "kafka-configs --alter --entity-type topics --entity-name orders --delete-config retention.ms",
  },
  {
    command:
      "kafka-configs --alter --entity-type topics --entity-name orders --add-config no.such=1",
  },
  {
    command:
      "kafka-configs --alter --entity-type topics --entity-name nothing --add-config flush.ms=1",
  },
  { command: "kafka-configs --describe --entity-type topics --entity-name orders" },
  { command: "kafka-configs --describe --entity-type brokers --entity-name 1" },
  { command: "kafka-configs --describe --entity-type brokers --entity-name 9" },
  {
    command:
      "kafka-configs --alter --entity-type brokers --entity-name 1 --add-config log.cleaner.threads=2",
    difference: "brokers take their settings at their start",
  },

  { command: `kafka-configs --alter ${READERS} --add-config consumer.session.timeout.ms=50000` },
  { command: `kafka-configs --describe ${READERS}` },
  { command: `kafka-configs --alter ${READERS} --add-config no.such=1` },
  { command: `kafka-configs --alter ${READERS} --delete-config consumer.session.timeout.ms` },

  { command: `${REASSIGN} --verify` },
  { command: `${REASSIGN} --execute --throttle 1000000` },
  {
    command: "kafka-configs --describe --entity-type brokers --entity-name 1",
    difference: "beside the throttles Kafka has the setting that was refused above",
  },
  { command: `${REASSIGN} --cancel` },
  { command: `${REASSIGN} --verify` },
  { command: "kafka-reassign-partitions --list" },
  { command: "kafka-leader-election --election-type preferred --all-topic-partitions" },
  { command: "kafka-leader-election --election-type preferred --topic one --partition 0" },
  { command: "kafka-leader-election --election-type unclean --topic one --partition 0" },

  { command: "kafka-verifiable-producer --topic one --max-messages 20" },
  // That producer flushes in a shutdown hook, which never runs in the tools' shared process.
  { command: "kafka-get-offsets --topic one", until: "one:0:20" },
  { command: "kafka-get-offsets --topic one --time earliest" },
  { command: "kafka-get-offsets --topic one --time 0" },
  { command: "kafka-get-offsets --topic orders --time max-timestamp" },
  { command: "kafka-get-offsets --topic nothing" },
  { command: "kafka-get-offsets --topic one --time earliest-local" },
  { command: "kafka-get-offsets --topic one --time latest-tiered" },
  { command: "kafka-delete-records --offset-json-file {offsets}" },
  { command: "kafka-get-offsets --topic one --time earliest" },

  { command: "kafka-consumer-groups --list" },
  {
    command: "kafka-consumer-groups --describe --group nobody",
    difference: "DescribeGroups has an error for it from version 6 on, which is not served",
  },
  {
    command:
      "kafka-consumer-groups --reset-offsets --group readers --topic one --to-earliest --execute",
  },
  {
    command:
      "kafka-consumer-groups --reset-offsets --group readers --topic one --shift-by 3 --dry-run",
  },
  {
    command:
      "kafka-consumer-groups --reset-offsets --group readers --topic one --to-offset 99 --execute",
  },
  { command: "kafka-consumer-groups --list --state" },
  { command: "kafka-consumer-groups --describe --group readers" },
  { command: "kafka-consumer-groups --describe --group readers --state" },
  { command: "kafka-consumer-groups --describe --group readers --members" },
  { command: "kafka-consumer-groups --describe --all-groups --offsets" },
  { command: "kafka-consumer-groups --delete-offsets --group readers --topic one" },
  { command: "kafka-consumer-groups --delete --group readers" },
  { command: "kafka-consumer-groups --delete --group nobody" },

  { command: "kafka-log-dirs --describe --topic-list one,orders" },
  { command: "kafka-log-dirs --describe --topic-list nothing" },
  { command: "kafka-log-dirs --describe --broker-list 9" },
  { command: "kafka-acls --list", difference: "rights can be listed in every mode" },
  { command: "kafka-topics --delete --topic orders" },
  { command: "kafka-topics --delete --topic nothing" },
  { command: "kafka-topics --list --topic o.*" },
];

const NO_MARKERS =
  "there are no markers, so offsets are dense and no coordinator's epoch is stored";

/** Commands while the id "paid" has committed one transaction in topic "paid", and has one open. */
export const TRANSACTION_STEPS: readonly ToolStep[] = [
  { command: "kafka-transactions list" },
  { command: "kafka-transactions list --duration-filter 3600000" },
  { command: "kafka-transactions describe --transactional-id paid" },
  { command: "kafka-transactions describe --transactional-id nobody" },
  {
    command: "kafka-transactions describe-producers --topic paid --partition 0",
    difference: NO_MARKERS,
  },
  { command: "kafka-transactions find-hanging --broker-id 1 --max-transaction-timeout 0" },
  { command: "kafka-transactions find-hanging --topic paid --max-transaction-timeout 0" },
  { command: "kafka-transactions forceTerminateTransaction --transactionalId paid" },
  {
    command: "kafka-transactions list",
    difference: "an idle id shows how its last transaction ended, also in a new epoch",
  },
];

/** The tool and the arguments of a command line. */
export function wordsOf(command: string): readonly [ToolName, ...string[]] {
  // The steps name known tools only.
  return command.split(" ") as [ToolName, ...string[]];
}
