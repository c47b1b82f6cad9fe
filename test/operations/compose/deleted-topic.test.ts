// Follows "A deleted topic" of docs/operations/on-call.md beside a running application. The broker
// is a process with the backup settings of `init compose`, and a stand-in `docker` runs `strata`.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, MemorySnapshotStore } from "@stratalog/client";
import { expect, onTestFinished, test } from "vitest";
import { parse, stringify } from "yaml";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { TcpBalancer } from "../../kit/faults/tcp-balancer.ts";
import { MemoryDatabase } from "../../kit/loads/memory-database.ts";
import { needsS3Server, S3Server } from "../../kit/outside/s3-server.ts";
import { canRun } from "../../kit/skips.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";
import { COMMAND_POLL_MS, eventually } from "../../kit/waits/eventually.ts";
import { blocksUnder, ProductionReader } from "../../kit/compose/production-reader.ts";

const topic = "orders";
const KEYS = ["ann", "bob", "cy", "dee", "eve", "flo"];
const ACCOUNTS = { topic, initial: () => 0, fold: (sum, cents) => sum + cents };

/** Keeps the command's own arguments, and replaces the container's paths and addresses. */
const dockerScript = (home: string, brokers: string[]) => `#!/bin/sh
case "$*" in *config\\ --services) echo broker-1 && exit ;; esac
while [ "$1" != --config ]; do shift; done && shift 2
for word; do
  shift && [ "$word" != --brokers ] || ended=1
  [ "$ended" ] || set -- "$@" "$word"
done
echo $$ > "${home}/pid"
exec "${process.execPath}" "${STRATA}" topic restore --config "${home}/store.yaml" "$@" --brokers ${brokers.join()}
`;

/** Returns an endpoint that passes requests on to the server, except those that `isHeld` picks. */
async function gateTo({ endpoint }: S3Server, isHeld: (request: string) => Promise<boolean>) {
  async function* passed(chunks) {
    for await (const chunk of chunks) if (!(await isHeld(String(chunk)))) yield chunk;
  }
  const gate = await TcpBalancer.start([Number(new URL(endpoint).port)], {
    carry: (client, server) => pipeline(client, passed, server, client, () => {}),
  });
  onTestFinished(() => gate[Symbol.asyncDispose]());
  return `http://${gate.address}`;
}

test.skipIf(!canRun(needsS3Server("the on-call procedure for a deleted topic")))(
  "a running application gets its deleted topic back whole, although the restore is interrupted",
  async () => {
    await using s3 = await S3Server.start();
    const operator = new ProductionReader("shop", "", []);
    onTestFinished(() => operator.remove());
    const { home } = operator;
    const backup = `--backup s3://${s3.bucket}/backup --backup-endpoint ${s3.endpoint}`;
    await operator.run(
      `strata init compose shop ${backup} --backup-keys-file ${s3.keysFile}`,
      home,
    );
    const written = Object.entries(parse(operator.text("broker/broker.yaml")));
    const settings = {
      ...Object.fromEntries(written.filter(([name]) => name.startsWith("remote."))),
      "remote.storage.keys.file": s3.keysFile,
    };
    await using cluster = await ProcessCluster.start({ brokers: 1, settings });
    const strata = (line) =>
      operator.run(
        `XDG_CONFIG_HOME=none strata ${line} --brokers ${cluster.addresses.join()} 2>&1`,
      );
    await using log = connect({
      brokers: cluster.addresses,
      logger: silentLogger,
      requestTimeoutMs: DEADLINES.requestMs,
    });
    const admin = log.admin();
    const { topicId } = await admin.createTopic({ name: topic, partitions: 3, keyIndex: true });

    const amounts = [];
    const balances = {};
    const accounts = log.stream(ACCOUNTS);
    const pay = async (rounds) => {
      for (const key of Array.from({ length: rounds }, () => KEYS).flat()) {
        await accounts.append(key, [amounts.length + 1]);
        balances[key] = (balances[key] ?? 0) + amounts.push(amounts.length + 1);
      }
    };
    const billed = new Set();
    const startBilling = () => {
      const consumer = log.consumer({ group: "billing", topics: [topic] });
      const running = consumer.run({ handler: (record) => void billed.add(record.json()) });
      return { consumer, running };
    };
    await admin.createQueue({ name: "receipts", topic, from: "earliest" });
    const store = new MemorySnapshotStore();
    const totals = {
      topic,
      store,
      name: "totals",
      follow: true,
      fold: (sum = 0, record) => sum + record.json(),
    };
    const database = new MemoryDatabase();
    const apply = (records, rows) => void rows.push(...records.map((record) => record.json()));
    const report = { group: "report", topics: [topic], store: database, apply };

    const [view, projection] = [await log.materialize(totals), await log.project(report)];
    const first = startBilling();
    const hasBegun = () => first.consumer.assignment.length === 3;
    await eventually("the group's start", hasBegun);
    await pay(2);
    await eventually("the first bills", () => billed.size === amounts.length);
    await first.consumer.close();
    await pay(3);
    await admin.waitForGroup("report", { topic, to: "end" });
    // A new cluster takes a moment to write its first backup, before which no time can be restored.
    const from = `--from s3://${s3.bucket}/backup --endpoint ${s3.endpoint} --keys-file ${s3.keysFile}`;
    const plan = () => operator.attempt(`strata cluster restore ../plan ${from}`);
    await eventually("a backup", async () => (await plan()).stdout.includes(topic), {
      pollMs: COMMAND_POLL_MS,
    });
    const at = new Date().toISOString();
    await pay(1);

    await using reading = connect({
      brokers: cluster.addresses,
      logger: silentLogger,
      requestTimeoutMs: 2_000,
    });
    const answers = [];
    const reader = (async () => {
      const stream = reading.stream(ACCOUNTS);
      while (answers.at(-1) !== "CLOSED") {
        const load = async (key) => (await stream.load(key)).state === balances[key];
        const reasonOf = ({ code, details }) => details.subcode ?? code;
        answers.push(...(await Promise.all(KEYS.map((key) => load(key).catch(reasonOf)))));
        await sleep(250);
      }
    })();
    expect(await strata(`topic delete ${topic} --now --yes`)).toContain("strata topic restore");
    await Promise.all([view.close(), projection.close()]);

    const exists = async () => (await admin.listTopics()).some(({ name }) => name === topic);
    let isInterrupted = false;
    const endpoint = await gateTo(
      s3,
      async (request) => !isInterrupted && request.includes(`${topicId}/1/`) && (await exists()),
    );
    const gated = { ...settings, "remote.storage.endpoint": endpoint };
    writeFileSync(join(home, "store.yaml"), stringify(gated));
    mkdirSync(join(home, "bin"));
    writeFileSync(join(home, "bin/docker"), dockerScript(home, cluster.addresses), { mode: 0o755 });
    const [block] = blocksUnder("A deleted topic", "docs/operations/on-call.md");
    const steps = `export PATH="${home}/bin:$PATH" XDG_CONFIG_HOME=none
      ${block.replaceAll(/--at \S+/g, `--at ${at}`)}`;
    const interrupted = operator.attempt(steps);
    const isHalfDone = async () =>
      (await exists()) &&
      (await admin.listOffsets({ topic, at: "latest" })).some(({ offset }) => offset > 0n);
    const halfDone = eventually("a part of the records", isHalfDone).then(() => "half done");
    expect(await Promise.race([halfDone, interrupted])).toBe("half done");
    process.kill(Number(readFileSync(join(home, "pid"), "utf8")), "SIGKILL");
    expect((await interrupted).code).not.toBe(0);
    isInterrupted = true;

    // A supervisor starts the programs again too early.
    const second = startBilling();
    const reopened = log.materialize(totals).then((each) => Object.fromEntries(each));
    await eventually("a refused read", () => answers.includes("restore-unfinished"));
    expect(await strata("cluster health --wait 60")).toContain(
      "restore of topic orders is unfinished",
    );
    await operator.run(steps);

    expect(await reopened).toEqual(balances);
    expect(await log.queue({ name: "receipts" }).counts()).toMatchObject({
      waiting: amounts.length,
    });
    const isRight = () => answers.slice(-KEYS.length).every((answer) => answer === true);
    await eventually("right balances", isRight);
    await reading.close();
    await reader;
    expect(answers).not.toContain(false);
    await pay(1);
    await eventually("all bills", () => billed.size === amounts.length);
    await Promise.all([second.consumer.close(), second.running]);
    const stale = log.project(report).then(({ finished }) => finished);
    await expect(stale).rejects.toMatchObject({ details: { subcode: "other-origin" } });
    database.partitions.clear();
    await log.project(report);
    await eventually("the rebuild", () => database.rows.length >= amounts.length);
    expect(database.rows.toSorted((a, b) => a - b)).toEqual(amounts);
  },
);
