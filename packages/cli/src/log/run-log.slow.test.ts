// `strata log` over what a real broker leaves behind.
import { cp, mkdtemp, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { verifiersOf } from "@stratalog/access/scram-client";
import { CodedError, silentLogger } from "@stratalog/base";
import { runsOn } from "@stratalog/base/testing";
import { loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { connect } from "@stratalog/client";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import type { CliContext } from "../shared/cli-context.ts";
import { exitCodeOf } from "../output/exit-codes.ts";
import { createProgram } from "../program.ts";

const verifiers = await verifiersOf("a password");

let scratch = "";
let original = "";
let directory = "";
let interrupt = new AbortController();

function environmentOf(data: string, ...settings: readonly string[]) {
  const free = ["client", "peer", "http"].map((name) => `listeners.${name}.port=0`);
  const flags = ["node.id=1", `data.dir=${data}`, "wal.file.bytes=1048576", ...free];
  const config = loadBrokerConfig({ flags: [...flags, ...settings] });
  return { config, environment: nodeEnvironment(config, { logger: silentLogger }) };
}

beforeAll(async () => {
  scratch = await mkdtemp(join(tmpdir(), "stratalog-log-"));
  original = join(scratch, "original");
  const adminFile = join(scratch, "admin.json");
  await writeFile(adminFile, JSON.stringify({ name: "adm", verifiers, mode: "report" }));
  const { config, environment } = environmentOf(original, `access.admin.file=${adminFile}`);
  const broker = await startBroker(environment, config);
  await broker.ready;
  const client = connect({ brokers: [`127.0.0.1:${broker.ports.client}`] });
  await client.admin().createTopic({ name: "orders", partitions: 2 });
  const producer = client.producer();
  for (let number = 0; number < 6; number++) {
    const headers = { source: "test" };
    const value = `value ${number}`;
    await producer.send({ topic: "orders", partition: number % 2, key: "k", value, headers });
  }
  await client.admin().createTopic({ name: "refunds", partitions: 1 });
  await producer.send({ topic: "refunds", value: "refund" });
  await producer.close();
  await client.close();
  await broker.stop();
});

afterAll(async () => {
  await rm(scratch, { recursive: true, force: true });
});

beforeEach(async () => {
  interrupt = new AbortController();
  directory = join(scratch, "copy");
  await rm(directory, { recursive: true, force: true });
  await cp(original, directory, { recursive: true });
});

interface Ran {
  readonly exitCode: number;
  readonly lines: readonly string[];
  readonly notes: readonly string[];
}

/** Runs a command line as `main` does, without a process around it. */
async function strata(...args: readonly string[]): Promise<Ran> {
  const lines: string[] = [];
  const notes: string[] = [];
  let exitCode = 0;
  const context: CliContext = {
    output: {
      line: (text) => lines.push(text),
      fields: () => {},
      note: (text) => notes.push(text),
      progress: () => {},
    },
    signal: interrupt.signal,
    force: new AbortController().signal,
    outliveTerminal: () => {},
    setExitCode: (code) => {
      exitCode = code;
    },
  };
  try {
    await createProgram(context).parseAsync(args, { from: "user" });
  } catch (error) {
    const coded = CodedError.from(error);
    notes.push(`${coded.code}: ${coded.message}`);
    exitCode = exitCodeOf(coded);
  }
  return { exitCode, lines, notes };
}

async function allBytes(): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) found.set(path, (await readFile(path)).toString("base64"));
  }
  return found;
}

/** The segment with the most records of users in it. */
async function largestSegment(): Promise<string> {
  const { lines } = await strata("log", "inspect", directory, "-o", "json");
  const { groups } = JSON.parse(lines.join("\n")) as {
    groups: { descriptor: { topic?: string }; segments: { path: string; sizeBytes: number }[] }[];
  };
  const segments = groups
    .filter(({ descriptor }) => descriptor.topic === "orders")
    .flatMap((group) => group.segments)
    .toSorted((a, b) => b.sizeBytes - a.sizeBytes);
  return segments[0]?.path ?? "";
}

async function flip(path: string, position: number): Promise<void> {
  const bytes = await readFile(path);
  bytes[position] = (bytes[position] ?? 0) ^ 1;
  await writeFile(path, bytes);
}

describe("strata log", () => {
  it("export reads the old files of a partition that has no others, and the rest on request", async () => {
    const all = await strata("log", "export", directory);
    const folder = dirname(await largestSegment());
    await cp(folder, `${folder}.aside-1.kept`, { recursive: true });
    const beside = await strata("log", "export", directory);
    expect(beside.lines).toEqual(all.lines);
    expect(beside.notes).toEqual([expect.stringMatching(/^orders\/\d also has old files/)]);
    const old = await strata("log", "export", directory, "--set-aside");
    expect(old.lines).toHaveLength(3);

    await rename(folder, `${folder}.aside-2`);
    const moved = await strata("log", "export", directory, "--topic", "orders");
    expect(moved.notes.join()).toMatch(/was read from the old files in \S+aside-2/);
    expect(moved.lines.toSorted()).toEqual(
      all.lines.filter((line) => line.includes("orders")).toSorted(),
    );
  });

  it("inspect shows groups, segments and the write-ahead log, for people and for programs", async () => {
    const table = await strata("log", "inspect", directory);
    expect(table.exitCode).toBe(0);
    const text = table.lines.join("\n");
    expect(text).toMatch(/orders-0/);
    expect(text).toMatch(/orders-1/);
    expect(text).toMatch(/controller/);
    expect(text).toMatch(/\.wal/);
    const json = await strata("log", "inspect", directory, "--output", "json");
    expect(json.exitCode).toBe(0);
    expect(JSON.parse(json.lines.join("\n"))).toMatchObject({ problems: [], batchesToReplay: 0 });
  });

  it("verify ends with 0 when every checksum and invariant holds", async () => {
    const { exitCode, lines, notes } = await strata("log", "verify", directory);
    expect([exitCode, notes]).toEqual([0, []]);
    expect(lines.join()).toMatch(/0 batches to replay: 0 problems$/);
    const json = await strata("log", "verify", directory, "-o", "json");
    expect([json.exitCode, JSON.parse(json.lines.join("\n"))]).toMatchObject([
      0,
      { problems: [], batchesToReplay: 0 },
    ]);
  });

  it("verify ends with 1 and names the file and the byte of a damage", async () => {
    const path = await largestSegment();
    await flip(path, 200);
    const { exitCode, notes } = await strata("log", "verify", directory);
    expect(exitCode).toBe(1);
    expect(notes.join()).toMatch(/\.seg at byte \d+: /);
    expect(notes.join()).toContain(path);
    const json = await strata("log", "verify", directory, "-o", "json");
    expect(json.exitCode).toBe(1);
    expect(JSON.parse(json.lines.join("\n"))).toMatchObject({ problems: [{ path }] });
  });

  it("verify ends with 1 for a missing segment, and for damage in kv/", async () => {
    await rm(await largestSegment());
    const gone = await strata("log", "verify", directory);
    expect([gone.exitCode, gone.notes.join()]).toMatchObject([
      1,
      expect.stringContaining("missing"),
    ]);
    const manifest = (await readdir(join(directory, "kv"))).find((name) =>
      name.startsWith("MANIFEST"),
    );
    await flip(join(directory, "kv", manifest ?? ""), 20);
    const damaged = await strata("log", "verify", directory);
    expect(damaged.exitCode).toBe(1);
    expect(damaged.notes.join()).toMatch(/STORAGE_DAMAGED: .*MANIFEST-\d+ at byte 0/);
  });

  it("export prints every record as a line of JSON, in order, and ends with 0", async () => {
    const { exitCode, lines, notes } = await strata("log", "export", directory);
    expect([exitCode, notes]).toEqual([0, []]);
    const all = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(all).toHaveLength(7);
    const records = all.filter((record) => record["topic"] === "orders");
    for (const partition of [0, 1]) {
      const own = records.filter((record) => record["partition"] === partition);
      expect(own.map((record) => record["offset"])).toEqual(["0", "1", "2"]);
      expect(own.map((record) => record["value"])).toEqual(
        [0, 2, 4].map((number) => `value ${number + partition}`),
      );
    }
    expect(records[0]).toMatchObject({ topic: "orders", key: "k" });
  });

  it("export prints the chosen topics, and ends with 3 when one has no records", async () => {
    const refunds = await strata("log", "export", directory, "--topic", "refunds");
    expect([refunds.exitCode, refunds.lines.length]).toEqual([0, 1]);
    expect(refunds.lines[0]).toContain('"topic":"refunds"');
    const named = ["--topic", "refunds", "--topic", "orders"];
    const both = await strata("log", "export", directory, ...named);
    expect(both.lines).toHaveLength(7);
    const none = await strata("log", "export", directory, "--topic", "order");
    expect([none.exitCode, none.lines]).toEqual([3, []]);
    expect(none.notes.join()).toContain("has no data of topic order");
  });

  it("export prints the readable records of a damaged directory, and ends with 1", async () => {
    const path = await largestSegment();
    await flip(path, (await readFile(path)).indexOf("value "));
    const { exitCode, lines, notes } = await strata("log", "export", directory);
    expect(exitCode).toBe(1);
    expect(lines).toHaveLength(6);
    expect(notes.at(-1)).toMatch(/^the export of orders\/\d lacks offset 0$/);
    expect(notes.join()).toContain(path);
  });

  it("changes nothing in the directory", async () => {
    const before = await allBytes();
    for (const command of ["inspect", "verify", "export"]) await strata("log", command, directory);
    expect(await allBytes()).toEqual(before);
  });

  it.each(["inspect", "verify", "export"])("%s stops reading after Ctrl-C", async (command) => {
    interrupt.abort();
    expect((await strata("log", command, directory)).lines).toEqual([]);
  });

  it("ends with 1 for a directory without data", async () => {
    const { exitCode, notes } = await strata("log", "verify", join(directory, "groups"));
    expect([exitCode, notes.join()]).toMatchObject([
      1,
      expect.stringContaining("DIRECTORY_UNUSABLE"),
    ]);
  });

  it.runIf(runsOn("Linux", "file locks"))("ends with 6 while a broker runs", async () => {
    const { config, environment } = environmentOf(directory);
    const broker = await startBroker(environment, config);
    const { exitCode, notes } = await strata("log", "verify", directory);
    await broker.stop();
    expect([exitCode, notes.join()]).toMatchObject([
      6,
      expect.stringContaining("DIRECTORY_IN_USE"),
    ]);
  });
});

it("no command prints the verifiers or the secret that the directory holds", async () => {
  const stored = [...(await allBytes()).values()].map((bytes) => atob(bytes)).join("");
  const secret = /"secret":"([\w-]{72})"/.exec(stored)?.[1] ?? "";
  for (const command of [["inspect"], ["inspect", "-o", "json"], ["verify"], ["export"]]) {
    const printed = JSON.stringify(await strata("log", ...command, directory));
    for (const hidden of [secret, ...verifiers.map(({ storedKey }) => storedKey)]) {
      expect([stored.includes(hidden), printed.includes(hidden)]).toEqual([true, false]);
    }
  }
});
