// The programs of the gRPC guide, built by its commands, against three broker processes.
import { readdirSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { codeOf, textOf } from "../../kit/repository/told-commands.ts";
import { canRun, isRequired, repositoryRoot } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { settled } from "../../kit/waits/settled.ts";
import { buildExample, ExampleProgram, GUIDE, runIn } from "./example-programs.ts";

const LANGUAGES = [
  {
    language: "python",
    command: ["python", "client.py"],
    endings: { messages: "_pb2.py", services: "_pb2_grpc.py" },
    load: (files: string[]) =>
      `python -c 'import ${files.map((file) => file.slice(0, -3).replaceAll("/", ".")).join()}'`,
  },
  {
    language: "go",
    command: ["./client"],
    endings: { messages: ".pb.go", services: "_grpc.pb.go" },
    load: (files: string[]) => `go build ${files.join(" ")}`,
  },
];

const canGenerate = canRun({
  need: "grpc-tools",
  isMet: isRequired("grpc-tools"),
  name: "generated gRPC stubs in Python and Go",
  reason: "they need protoc, Python 3.15 and Go 1.27; run `npm run test:all -- grpc`",
});

/** The programs print `PARTITION/OFFSET KEY=VALUE`. */
const inputOf = (line: string) => line.slice(line.indexOf(" ") + 1);
const partitionOf = (line: string) => Number.parseInt(line, 10);
const byPartition = (lines: string[]) => lines.toSorted((a, b) => partitionOf(a) - partitionOf(b));

it("the guide's Python code is copied from the program", () => {
  const program = textOf("examples/grpc/python/client.py");
  const blocks = codeOf(GUIDE, "python");
  const isCopy = (code: string) =>
    program.includes(code) || program.includes(code.replaceAll(/^(?=.)/gm, "    "));
  expect(blocks).not.toEqual([]);
  expect(blocks.filter((code) => !isCopy(code))).toEqual([]);
});

describe.skipIf(!canGenerate).each(LANGUAGES)("the $language program", (example) => {
  let folder: string;
  let cluster: ProcessCluster;
  let client: Stratalog;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), "stratalog grpc-"));
    await buildExample(example.language, folder);
    cluster = await ProcessCluster.start({ brokers: 3 });
    client = connect({ brokers: cluster.addresses });
  }, DEADLINES.longTestMs);

  afterAll(async () => {
    await client?.close();
    await cluster?.[Symbol.asyncDispose]();
    await rm(folder, { recursive: true, force: true });
  });

  const startAt = (addresses: string, ...args: string[]) =>
    new ExampleProgram(folder, [...example.command, addresses, ...args]);
  const start = (...args: string[]) => startAt(cluster.broker(1).address, ...args);

  const createTopic = (name: string, partitions: number) =>
    client.admin().createTopic({ name, partitions, replicationFactor: 3 });

  async function produce(topic: string, lines: string[]) {
    await using producer = start("produce", topic);
    producer.write(lines);
    await producer.finish();
    return producer.lines;
  }

  /** Waits until the group's offsets, as the SDK sees them, cover this many records. */
  const committed = (group: string, count: number) =>
    expect
      .poll(async () => {
        const lags = await client.admin().groupLag(group);
        return lags.reduce((sum, lag) => sum + Number(lag.committed), 0);
      })
      .toBe(count);

  it("has code that loads for every .proto file", async () => {
    const { messages, services } = example.endings;
    const files = readdirSync(join(repositoryRoot, "proto"), { recursive: true, encoding: "utf8" })
      .filter((path) => path.endsWith(".proto"))
      .flatMap((path) => {
        const hasService = /^service /m.test(textOf(`proto/${path}`));
        const endings = hasService ? [messages, services] : [messages];
        return endings.map((ending) => path.replace(/\.proto$/, ending));
      });
    expect(files).toContain(`stratalog/v1/admin${services}`);
    await runIn(folder, example.load(files));
  });

  it("sends each key to the same partition as the SDK", async () => {
    await createTopic("keys", 7);
    const text = "kü€-0ÿ7語x".repeat(4);
    const keys = Array.from({ length: text.length }, (_, length) => text.slice(0, length));
    const lines = await produce(
      "keys",
      keys.map((key) => `${key}=v`),
    );
    const producer = client.producer();
    const sent = await Promise.all(
      keys.map((key) => producer.send({ topic: "keys", key, value: "v" })),
    );
    expect(lines.map(partitionOf)).toEqual(sent.map(({ partition }) => partition));
  });

  it("skips deleted records, and resumes at the committed offset", async () => {
    await createTopic("resumed", 1);
    await produce("resumed", ["a=1", "b=2", "c=3"]);
    await client.admin().deleteRecords("resumed", { before: { offset: 2n } });
    {
      await using first = start("consume", "resumed", "resuming");
      await first.printed(1);
      await committed("resuming", 3);
      expect(first.lines).toEqual(["0/2 c=3"]);
    }
    await produce("resumed", ["d=4"]);
    await using second = start("consume", "resumed", "resuming");
    await second.printed(1);
    expect(second.lines).toEqual(["0/3 d=4"]);
  });

  it("fails with the broker's message when a retry cannot help", async () => {
    await createTopic("small", 1);
    await expect(produce("small", [`k=${"x".repeat(2_000_000)}`])).rejects.toThrow(
      "send smaller batches",
    );
  });

  it("loses nothing when a leader is killed, and then the group's coordinator", async () => {
    await createTopic("orders", 3);
    await using producer = startAt(cluster.addresses.join(), "produce", "orders");
    await using consumer = startAt(cluster.addresses.join(), "consume", "orders", "billing");
    const input: string[] = [];
    const send = (count: number) => {
      const numbers = Array.from({ length: count }, (_, at) => input.length + at);
      const lines = numbers.map((number) => `key-${number % 17}=${number}`);
      input.push(...lines);
      producer.write(lines);
    };
    const stored = async () => {
      const lines = [];
      for await (const record of client.replay({ topic: "orders" })) {
        const key = Buffer.from(record.key).toString();
        lines.push(`${record.partition}/${record.offset} ${key}=${record.text()}`);
      }
      return byPartition(lines);
    };
    const caughtUp = async () => {
      await producer.printed(input.length);
      const { length } = await stored();
      await consumer.printed(length);
      await committed("billing", length);
    };
    const killUnderLoad = async (find: () => Promise<number | undefined>) => {
      await settled(cluster);
      let id: number | undefined;
      await eventually("a broker to kill", async () => (id = await find()) !== undefined);
      const broker = cluster.broker(id!);
      send(100);
      await producer.printed(input.length - 90);
      await broker.kill();
      send(50);
      await caughtUp();
      return broker;
    };

    send(30);
    await caughtUp();
    const admin = client.admin();
    const leader = await killUnderLoad(
      async () => (await admin.describeTopic("orders")).partitions[0]?.leader,
    );
    await leader.start();
    await killUnderLoad(async () => (await admin.describeGroup("billing")).coordinator);
    await producer.finish();

    // A retry may have stored a record twice, so the log can have more than was acknowledged.
    const log = await stored();
    expect(producer.lines.map(inputOf)).toEqual(input);
    expect(log).toEqual(expect.arrayContaining(producer.lines));
    expect([...new Set(log.map(inputOf))]).toEqual(byPartition(producer.lines).map(inputOf));
    expect(byPartition(consumer.lines)).toEqual(log);
    expect(producer.errors).toContain("retrying");
    expect(consumer.errors).toContain("retrying");
  });
});
