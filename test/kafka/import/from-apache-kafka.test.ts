// A whole move from Apache Kafka, by the command line, judged by kcat and by Java's consumer.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { promisify } from "node:util";
import { silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { connect } from "@stratalog/client";
import kafkajs from "kafkajs";
import { expect, it, onTestFinished } from "vitest";
import { eventually } from "../../kit/waits/eventually.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { canRun, isRequired } from "../../kit/skips.ts";
import { localEnvironment, STRATA } from "../../kit/strata/strata-program.ts";
import { ApacheKafka } from "../../kit/outside/kafka/apache-kafka.ts";
import { kafkaJars } from "../../kit/outside/kafka/kafka-jars.ts";
import { MOVER_PASSWORD, startOldCluster } from "./old-cluster.ts";

const isPossible = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "an import from Apache Kafka",
  reason: "it needs Java 25, Maven 3.10, kcat and openssl: STRATALOG_REQUIRE=kafka-clients",
});
const TOPICS = ["codecs", "history", "large", "latest", "live", "paid", "stamped"];
const PROTOCOLS = ["classic", "consumer"];

/** Every committed record, and where each partition ends. */
async function kcat(brokers: string, topic: string): Promise<readonly string[]> {
  const args = ["-b", brokers, "-C", "-t", topic, "-e", "-Z", "-f", "%p %o %T %k %h %s\n"];
  const { stdout, stderr } = await promisify(execFile)("kcat", args, { maxBuffer: 2 ** 27 });
  const ends = stderr.match(/\[\d+] at offset \d+/g) ?? [];
  return [...stdout.split("\n").slice(0, -1), ...new Set(ends)].toSorted();
}

function placesOf(lines: readonly string[]): readonly string[] {
  return lines.filter((line) => !line.startsWith("[")).map((line) => line.split(" ", 2).join(":"));
}

function startImport(cluster: ProcessCluster, line: string, password = "") {
  const variables = {
    STRATALOG_BROKERS: cluster.addresses.join(","),
    STRATALOG_FROM_PASSWORD: password,
  };
  const child = spawn(process.execPath, [STRATA, "import", "kafka", ...line.split(" ")], {
    env: { ...localEnvironment(), ...variables },
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const printed = { text: "" };
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (text) => (printed.text += text));
  const ended = once(child, "close").then(([code]) => ({ code, text: printed.text }));
  return { child, printed, ended };
}

it.skipIf(!isPossible)(
  "a running Kafka moves here through kills, and its groups go on",
  { timeout: DEADLINES.longTestMs },
  async () => {
    await using old = await startOldCluster();
    const settings = { "group.initial.rebalance.delay.ms": 0 };
    await using cluster = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });
    await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
    const admin = log.admin();
    const here = cluster.kafkaAddresses.join(",");
    const file = (name: string): string => join(old.directory, name);
    const bySasl = `--from ${old.saslAddress} --from-tls-ca ${file("ca.crt")} --from-user mover`;

    function strata(line: string, password = line.includes("--from-user") ? MOVER_PASSWORD : "") {
      return startImport(cluster, line, password);
    }
    async function expectEnd(line: string, code: number, text: RegExp, password?: string) {
      const result = await strata(line, password).ended;
      expect(result).toEqual({ code, text: expect.stringMatching(text) });
    }
    async function liveAdvances(): Promise<void> {
      const lookup = { topic: "live", at: "latest" } as const;
      await eventually(
        "live exists",
        async () => (await admin.listTopics({ prefix: "live" })).length > 0,
      );
      const before = await admin.listOffsets(lookup);
      await eventually("each partition grows", async () => {
        return (await admin.listOffsets(lookup)).every(
          ({ offset }, at) => offset > before[at].offset,
        );
      });
    }

    await old.tell(`fill ${MOVER_PASSWORD}`);
    await eventually(
      "Kafka has compacted",
      async () => (await kcat(old.address, "latest")).length < 90,
    );
    await old.tell("open");
    await old.tell("go");
    const read = new Map<string, string>();
    for (const protocol of PROTOCOLS)
      read.set(protocol, await old.tell(`consume ${old.address} ${protocol} 50`));

    const plan =
      /paid .* open +new[^]*compression.type=zstd[^]*retention restarts[^]*deny User:guest Read on topic paid/;
    await expectEnd(`plan * ${bySasl}`, 0, plan);
    await expectEnd(
      `plan live ${bySasl} --from-mechanism SCRAM-SHA-256`,
      0,
      /live .* (recent|open)/,
    );
    await expectEnd(`plan live ${bySasl} --from-mechanism PLAIN`, 0, /1 topic/);
    await expectEnd(`plan live ${bySasl}`, 5, /refuses mover/, "wrong");
    await expectEnd(`plan live --from ${old.saslAddress}`, 4, /--from-tls/);
    await expectEnd(`plan live --from ${old.saslAddress} --from-tls`, 5, /not trusted/);
    await expectEnd(
      `plan live --from ${old.saslAddress} --from-tls-ca ${file("ca.crt")}`,
      4,
      /--from-user/,
    );
    const byTls = `--from ${old.tlsAddress} --from-tls-ca ${file("ca.crt")}`;
    await expectEnd(`plan live ${byTls}`, 4, /--from-tls-cert/);
    const certificate = `--from-tls-cert ${file("user-mover.crt")} --from-tls-key ${file("user-mover.key")}`;
    await expectEnd(`plan live ${byTls} ${certificate}`, 0, /1 topic/);

    for (let kills = 0; kills < 2; kills++) {
      const { child, ended } = strata(`run * --follow ${bySasl}`);
      await Promise.race([
        liveAdvances(),
        ended.then(({ text }) => Promise.reject(new Error(text))),
      ]);
      child.kill("SIGKILL");
    }
    const follower = strata(`run * --follow ${bySasl}`);
    await liveAdvances();
    const leader = cluster.broker((await admin.describeTopic("live")).partitions[0].leader);
    await leader.kill();
    await liveAdvances();
    await leader.start();
    await expectEnd(`finish * ${bySasl}`, 6, /open transactions in .*paid\/0/);
    await old.tell("abort");
    await expectEnd(`finish * ${bySasl}`, 6, /producers still write|open transactions/);
    await liveAdvances();
    follower.child.kill("SIGINT");
    expect(await follower.ended).toEqual({ code: 0, text: expect.stringContaining("copied") });

    for (const isKilled of [true, false]) {
      const { child, printed, ended } = strata(`finish * --prove-first ${bySasl}`);
      await eventually(
        "the proof",
        () => printed.text.includes("press Enter") || child.exitCode !== null,
      );
      if (isKilled) {
        child.kill("SIGKILL");
        continue;
      }
      await old.tell("stop");
      await eventually("the last marker", async () => {
        return !/live .* open/.test((await strata(`plan live ${bySasl}`).ended).text);
      });
      child.stdin.write("\n");
      expect(await ended).toEqual({
        code: 0,
        text: expect.stringContaining("7 topics opened, 2 groups"),
      });
    }

    for (const topic of TOPICS) {
      const [expected, found] = [await kcat(old.address, topic), await kcat(here, topic)];
      expect(placesOf(expected).length, topic).toBeGreaterThan(2);
      expect(found, topic).toEqual(expected);
    }
    const all = placesOf(await kcat(old.address, "live")).toSorted();
    for (const protocol of PROTOCOLS) {
      const rest = await old.tell(`consume ${here} ${protocol} 0`);
      expect(`${read.get(protocol)} ${rest}`.split(" ").toSorted(), protocol).toEqual(all);
    }
    await old.tell("narrow");
    await eventually("the right is gone", async () => {
      return (await strata(`plan live ${bySasl}`).ended).text.includes("hides its ACLs");
    });
    await expectEnd(`finish live ${bySasl}`, 0, /already open/);
    const { config } = await admin.describeTopic("codecs");
    expect(config.find(({ name }) => name === "retention.ms")?.value).toBe(String(48 * 3_600_000));
    expect(await old.tell("groups")).toBe(PROTOCOLS.join(" "));
  },
);

it.skipIf(!isPossible)(
  "a Kafka of three brokers may lose a leader, but not records that are proven",
  async () => {
    const settings = { "replica.lag.time.max.ms": 2_000, "unclean.leader.election.enable": "true" };
    await using old = await ApacheKafka.start(await kafkaJars(), { brokers: 3, settings });
    await using cluster = await ProcessCluster.start({ brokers: 1, servesKafka: true });
    const [doomed, lagging] = old.brokers;
    const [, , survivor] = old.bootstrap.split(",");
    const admin = new kafkajs.Kafka({ brokers: [survivor], logLevel: 0 }).admin();
    const placed = (topic: string, ...lists: number[][]) => {
      return {
        topic,
        replicaAssignment: lists.map((replicas, partition) => ({ partition, replicas })),
      };
    };
    const topics = [placed("safe", [1, 3], [3, 1]), placed("lossy", [1, 2])];
    await eventually("the topics exist", () => {
      return admin.createTopics({ topics, waitForLeaders: false }).then(
        () => true,
        () => false,
      );
    });
    await admin.disconnect();
    async function produce(value: string, count: number): Promise<void> {
      for (const place of ["safe -p 0", "safe -p 1", "lossy -p 0"]) {
        const running = promisify(execFile)("kcat", `-b ${survivor} -P -t ${place}`.split(" "));
        running.child.stdin?.end(`${value}\n`.repeat(count));
        await running;
      }
    }

    await produce("on both replicas", 10);
    lagging.kill("SIGSTOP");
    // The stopped follower may have a fetch open, whose answer it reads when it goes on.
    await produce("perhaps on both", 5);
    await produce("on the leader alone", 5);
    const [safe, lossy] = ["safe", "lossy"].map((topic) => {
      return startImport(cluster, `finish ${topic} --prove-first --from ${survivor}`);
    });
    for (const { printed } of [safe, lossy]) {
      await eventually("the proof", () => printed.text.includes("press Enter"));
    }
    // The importer must not see the partition while it is shorter than its copy.
    lossy.child.kill("SIGSTOP");
    doomed.kill("SIGKILL");
    lagging.kill("SIGCONT");
    await produce("under the next leader", 30);
    lossy.child.kill("SIGCONT");
    for (const { child } of [safe, lossy]) child.stdin.write("\n");

    expect(await lossy.ended).toEqual({
      code: 1,
      text: expect.stringMatching(/lossy\/0 has changed from offset \d+ on/),
    });
    expect(await safe.ended).toEqual({ code: 0, text: expect.stringMatching(/safe +2 +100/) });
    expect(await kcat(cluster.kafkaAddresses[0], "safe")).toEqual(await kcat(survivor, "safe"));
  },
);
