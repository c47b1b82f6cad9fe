import { execFileSync } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runsOn } from "@stratalog/base/testing";
import { CodedError, type NewQueue, type Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { errorLine } from "./output/error-line.ts";
import { exitCodeOf } from "./output/exit-codes.ts";
import type { DataLines } from "./output/data-lines.ts";
import { createProgram } from "./program.ts";

let cluster: TestCluster;
let log: Stratalog;
let folder: string;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
  folder = await mkdtemp(join(tmpdir(), "stratalog-commands-"));
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
  await rm(folder, { recursive: true });
});

/** Starts a command line in this process; `script` is what `work` runs by sh. */
function start(line: string, script?: string) {
  const [interrupt, force] = [new AbortController(), new AbortController()];
  const result = { code: 0, out: "", err: "" };
  const print = (text: string): void => void (result.out += `${text}\n`);
  const note = (text: string): void => void (result.err += `${text}\n`);
  const fields = (parts: readonly Uint8Array[]): void => print(Buffer.concat(parts).toString());
  const write = (lines: DataLines): boolean => {
    result.out += Buffer.from(lines.take()).toString();
    return true;
  };
  const program = createProgram({
    output: { line: print, fields, write, note, progress: () => {} },
    signal: interrupt.signal,
    force: force.signal,
    outliveTerminal: () => {},
    setExitCode: (code) => void (result.code = code),
  });
  const [first = "", second = "", ...rest] = line.split(" ");
  const command = script === undefined ? [] : ["--", "sh", "-c", script];
  const args = [first, second, "--brokers", cluster.addresses.join(","), ...rest, ...command];
  const finished = program.parseAsync(args, { from: "user" }).then(
    () => result,
    (error: unknown) => {
      note(errorLine(error));
      return { ...result, code: exitCodeOf(CodedError.from(error)) };
    },
  );
  return { result, finished, interrupt, force };
}

const run = (line: string, script?: string) => start(line, script).finished;

async function runOn(input: string, line: string) {
  const file = join(folder, "input");
  await writeFile(file, input);
  return await run(`${line} --file ${file}`);
}

const add = (line: string, input: string) => runOn(input, `queue add ${line}`);

async function queueOf(name: string, values: readonly string[], settings?: Partial<NewQueue>) {
  await log.admin().createQueue({ name, partitions: 1, ...settings });
  const queue = log.queue({ name });
  await queue.addBatch(values.map((value) => ({ value })));
  return queue;
}

describe("strata queue", () => {
  it("gets a job, and aborts the command that runs it", async () => {
    const queue = await queueOf("renders", [], { unique: "key" });
    await queue.add({ key: "intro", value: "a.mp4" });
    expect((await run("queue get renders 0/0")).out).toMatch(/state +waiting.*value +a\.mp4/s);
    const script = "trap 'echo tidied; exit 1' TERM; echo ready; while :; do sleep 0.1; done";
    const worker = start("queue work renders --max 1", script);
    await expect.poll(() => worker.result.out).toContain("ready");
    const cancel = "queue cancel renders --key intro";
    expect((await run(cancel)).code).toBe(6);
    expect((await run(`${cancel} --abort --dry-run`)).out).toContain("would abort");
    const json: unknown = JSON.parse((await run("queue get renders --key intro --json")).out);
    expect(json).toMatchObject({ state: "locked", attempts: 1, isAborted: false });
    expect((await run(`${cancel} --abort`)).out).toBe('aborted the job with key "intro"\n');
    expect(await worker.finished).toMatchObject({
      out: "ready\ntidied\n",
      err: expect.stringContaining("1 aborted"),
    });
    expect((await run("queue get renders 0/0")).out).toContain("finished");
    expect((await run("queue get renders 0/1")).code).toBe(3);
  });

  it("creates, alters, pauses, lists and deletes a queue", async () => {
    const create = "queue create a --topic t -p 2 --order-by key --backoff 250ms --remove-done";
    expect((await run(create)).out).toBe("created a on the topic t: 2 partitions\n");
    expect(await run(create)).toMatchObject({ code: 6, err: expect.stringContaining("describe") });
    expect((await run(`${create} --if-not-exists`)).out).toBe("a exists\n");
    const altered = await run("queue alter a --lock 10m --no-hold-records --yes");
    expect(altered.out).toMatch(/backoff +250ms\n.*lock +10m\n.*key\n.*records +no\n.*done +yes/s);
    await run("queue pause a");
    expect((await run("queue list --topic t")).out).toMatch(/^a +t( +0){5} +- +paused$/m);
    await run("queue resume a");
    expect((await run("queue describe a")).out).toMatch(/^a: running, on the topic t/);
    expect((await run("queue delete a --yes")).out).toBe("deleted a\n");
    expect(await run("queue peek a")).toMatchObject({
      code: 3,
      err: expect.stringContaining("list"),
    });
  });

  it("sets, shows and removes the limits of a queue", async () => {
    await run("queue create limited --unique key --rate 10/s --max-running 3 --keep-dead 14d");
    const { out } = await run("queue describe limited");
    expect(out).toMatch(/unique +key\nrate +10\/1s\nmax-running +3\nkeep-dead +14d/);
    const altered = await run("queue alter limited --rate none --keep-dead forever");
    expect(altered.out).toMatch(/rate +none\nmax-running +3\nkeep-dead +forever/);
  });

  it("creates a fair queue, and shows its busiest keys", async () => {
    await run("queue create fair -p 1 --fair-by key --max-running-per-key 1 --deduplication");
    const queue = log.queue({ name: "fair" });
    const keys = ["big", "big", "\u001b[2Jsmall"];
    await queue.addBatch(keys.map((key, id) => ({ id: `${id}`, key, value: "" })));
    await expect.poll(() => queue.peek()).toHaveLength(3);
    const { out } = await run("queue describe fair");
    expect(out).toMatch(/^big +0 +2 +0 +no\n.*small +0 +1 .*fair-by +key\n.*per-key +1$/ms);
    expect(out).not.toContain("\u001b");
    expect((await run("queue alter fair --max-running-per-key none")).out).toMatch(/per-key +none/);
  });

  it("waits for jobs, and exits with 0 only if all of them are done", async () => {
    const queue = await queueOf("awaited", []);
    expect((await add("awaited --print-address", "a\nb\n")).out).toBe("0/0\n0/1\n");
    const waiting = run("queue wait awaited 0/0");
    const loop = queue.jobs();
    await (await loop.next()).value.done();
    await (await loop.next()).value.fail({ code: "BAD", message: "no address" });
    await loop.return();
    expect(await waiting).toMatchObject({ code: 0, out: expect.stringMatching(/^0\/0 +done/m) });
    await queue.add({ value: "c", delayMs: 3_600_000 });
    expect((await run("queue wait awaited 0/2 --timeout 1s")).code).toBe(8);
    expect((await run("queue wait awaited 0/0 0/9")).code).toBe(3);
    await queue.cancel("0/2");
    expect((await run("queue get awaited 0/2")).out).toMatch(/outcome +cancelled/);
    const { code, out } = await run("queue wait awaited 0/0 0/1 0/2 --json");
    expect(code).toBe(7);
    expect(JSON.parse(out)).toMatchObject([
      { outcome: "done" },
      { outcome: "dead", error: { code: "BAD" } },
      { outcome: "cancelled" },
    ]);
    for (const line of ["result awaited 0/0", "history awaited", "work awaited --result true"]) {
      expect((await run(`queue ${line}`)).err).toContain("--keep-results 1d");
    }
  });

  it("keeps the timeout of result while the broker with the results is down", async () => {
    await using three = await startTestCluster({ brokers: 3 });
    await using client = three.connect();
    const [admin, name] = [client.admin(), "apart"];
    await admin.createQueue({
      name,
      partitions: 3,
      replicationFactor: 1,
      keepResultsMs: 3_600_000,
    });
    const queue = client.queue({ name });
    const topics = await admin.listTopics({ includeInternal: true });
    const results = topics.find((topic) => topic.name.startsWith("__stratalog_results."));
    const [down] = (await admin.describeTopic(results.name)).partitions[0].replicas;
    const { partitions } = await admin.describeTopic(name);
    const { partition } = partitions.find(({ replicas }) => !replicas.includes(down));
    await client.producer().send({ topic: name, partition, value: "" });
    const worker = await queue.work({ handler: () => 1 });
    expect(await queue.result(`${partition}/0`)).toBe(1);
    await worker.close();
    const line = `queue result apart ${partition}/0 --brokers ${three.addresses.join(",")}`;
    await three.stopBroker(down);
    expect(await run(`${line} --timeout 1s`)).toMatchObject({ code: 8, out: "" });
  });

  it("names a topic's queues, which go with it", async () => {
    await queueOf("b", [], { topic: "of-b" });
    expect((await run("topic describe of-b")).out).toMatch(/^queues: b$/m);
    expect((await run("topic delete of-b --yes")).err).toMatch(
      /^cluster: \S+\nits queue b is deleted too\nuntil .*\n$/,
    );
  });

  it("adds lines with time and priority, and refuses headers that make dead letters", async () => {
    const queue = await queueOf("c", [], { topic: "of-c" });
    const one = await add("c --delay 2h --priority 9 --key-separator :", "k:v\n");
    expect(one.err).toBe("job 0/0 added to c, due in 2h\n");
    const line = '{"value":"x","headers":[{"key":"deliver.priority","value":"high"}]}\n';
    await add("c --json --priority 1 --at 2400-01-01T00:00Z", line);
    const refused = await add("c --json", `{"value":"y"}\n${line}`);
    expect(refused.err).toMatch(/line 2 .* deliver.priority .*; 1 record stored; --lines 2-/);
    expect(await queue.peek()).toMatchObject([
      { state: "delayed", priority: 9 },
      { state: "delayed", priority: 1, timeMs: Date.UTC(2400, 0) },
      { state: "waiting", priority: 4 },
    ]);
    const { out, err } = await run("queue peek c --max 1");
    expect(out).toMatch(/^0\/0 +delayed +9 +k +v +its time, in (2 h|1\d\d min)$/m);
    expect(err).toContain("--after 0/0");
    const json: unknown = JSON.parse((await run("queue peek c --job 0/2 --json")).out);
    expect(json).toMatchObject([{ offset: "2", record: { value: "y" } }]);
  });

  it("shows, revives, cancels and purges jobs, and their text stays text", async () => {
    const queue = await queueOf("d", ["\u001b[2Jone", "two", "three", "four"]);
    const loop = queue.jobs({ name: "anna" });
    for (const code of ["A", "B"])
      await (await loop.next()).value?.fail({ code, message: "\u001b]0" });
    await loop.next();
    const { out } = await run("queue peek d");
    expect(out).toMatch(/^0\/0 +dead .*\\u001b\[2Jone .*; A: \\u001b\]0$/m);
    expect(out).toMatch(/^0\/2 +locked .* worker anna/m);
    expect((await run("queue describe d")).out).toMatch(/^anna +1 /m);
    expect((await run("dlq list")).out).toMatch(/^d +d +2$/m);
    expect((await run("queue revive d --dry-run")).out).toBe("would revive 2 jobs of d\n");
    expect((await run("queue revive d --code B")).out).toBe("revived 1 job of d\n");
    expect(await run("queue cancel d 0/2 0/3")).toMatchObject({ code: 6, out: "cancelled 0/3\n" });
    expect((await run("queue cancel d 0/3")).code).toBe(3);
    expect((await run("queue purge d --dry-run")).out).toBe("would purge 2 jobs of d\n");
    await run("queue purge d --state dead --yes");
    expect(await queue.counts()).toMatchObject({ waiting: 1, locked: 1, dead: 0 });
    await queue.close({ timeoutMs: 1_000 });
  });
});

describe.runIf(runsOn("POSIX", "signals"))("strata queue work", () => {
  /** Starts a process that SIGTERM does not end and that holds no pipe, and prints its id. */
  const STUBBORN = `sh -c 'trap "" TERM; echo $$; exec sleep 600 >&- 2>&-' &`;

  function isRunning(pid: string): boolean {
    const all = execFileSync("ps", ["-A", "-o", "pid=,stat="], { encoding: "utf8" });
    return new RegExp(`^ *${Number(pid)} +[^Z ]`, "m").test(all);
  }

  it("gives the command the job as data, and takes no more than --max", async () => {
    const queue = await queueOf("e", []);
    await queue.add({ key: "$(echo k)", value: "`echo v`; exit 1" });
    await queue.addBatch([{ key: Uint8Array.of(0, 255), value: "b" }, { value: "left" }]);
    const script =
      'echo "$STRATA_JOB_ADDRESS $STRATA_JOB_ATTEMPT $STRATA_JOB_TOKEN $STRATA_JOB_KEY|$STRATA_JOB_KEY_BASE64 $(cat)"';
    const { code, out } = await run("queue work e --max 2", script);
    expect(code).toBe(0);
    expect(out).toMatch(/^0\/0 1 \d+ \$\(echo k\)\| `echo v`; exit 1\n0\/1 1 \d+ \|AP8= b\n$/);
    expect(await queue.peek()).toMatchObject([{ offset: 2n, state: "waiting", failedCount: 0 }]);
  });

  it("lets the exit code decide, and keeps the end of standard error", async () => {
    const queue = await queueOf("f", ["exit 3", "exit 65", "kill -9 $$"], { backoffMs: 3_600_000 });
    const script = 'printf "%0300d\\nno route\\nto host\\n\\n" 0 >&2; eval "$(cat)"';
    await run("queue work f --max 3 --concurrency 3", script);
    expect(await queue.peek()).toMatchObject([
      { state: "retrying", error: { code: "EXIT_3", message: "no route\nto host" } },
      { state: "dead", error: { code: "EXIT_65" } },
      { state: "retrying", error: { code: "SIGKILL" } },
    ]);
  });

  it("fails a command that outlasts --timeout, even if it then exits with 0", async () => {
    const queue = await queueOf("g", ["x"], { attempts: 1 });
    await run("queue work g --max 1 --timeout 200ms", "trap 'exit 0' TERM; sleep 600 & wait");
    expect(await queue.peek()).toMatchObject([{ error: { code: "HANDLER_TIMED_OUT" } }]);
  });

  it("ends at Ctrl-C all that its commands have started, and gives their jobs back", async () => {
    const queue = await queueOf("h", ["x", "y", "z"]);
    const work = start("queue work h --concurrency 2 --drain 0", `${STUBBORN} wait`);
    await expect.poll(() => work.result.out).toMatch(/^\d+\n\d+\n$/);
    const pids = work.result.out.trim().split("\n");
    expect(pids.filter(isRunning)).toEqual(pids);
    work.interrupt.abort();
    expect(await work.finished).toMatchObject({
      code: 0,
      err: expect.stringMatching(/2 given back\n$/),
    });
    await expect.poll(() => pids.filter(isRunning)).toEqual([]);
    const fresh = { state: "waiting", failedCount: 0 };
    expect(await queue.peek()).toMatchObject([fresh, fresh, fresh]);
  });

  it("lets no job with a single attempt start again after Ctrl-C", async () => {
    const queue = await queueOf("once", ["x"], { attempts: 1 });
    await queue.addBatch([1, 2].map((attempts) => ({ value: "y", attempts })));
    const work = start("queue work once --concurrency 3 --drain 0", "echo on; exec sleep 600");
    await expect.poll(() => work.result.out).toBe("on\n".repeat(3));
    work.interrupt.abort();
    expect((await work.finished).err).toContain("2 dead");
    const dead = { state: "dead", error: { code: "CLOSED" } };
    expect(await queue.peek()).toMatchObject([dead, dead, { state: "waiting", failedCount: 0 }]);
  });

  it("keeps the only attempt of a job that arrives after Ctrl-C", async () => {
    const queue = await queueOf("late", ["x"], { attempts: 1 });
    const work = start("queue work late --concurrency 2 --drain 10m", "echo $$; exec sleep 600");
    await expect.poll(() => work.result.out).toMatch(/^\d+\n$/);
    work.interrupt.abort();
    const job = await queue.add({ value: "y" });
    await queue.get(job);
    process.kill(Number(work.result.out));
    await work.finished;
    expect(await queue.get(job)).toMatchObject({ state: "waiting", failedCount: 0 });
  });

  it("stores a command's output as the result, which result and history print", async () => {
    const scripts = ["echo [1,2]", "true", "head -c 3000000 /dev/zero", "echo half; exit 65"];
    const queue = await queueOf("sums", scripts, { keepResultsMs: 3_600_000 });
    const waiting = run("queue result sums 0/0");
    expect((await run("queue work sums --result --max 4 --name anna", "sh")).out).toBe("");
    expect(await waiting).toMatchObject({ code: 0, out: "[1,2]\n" });
    expect(await queue.result("0/0")).toEqual([1, 2]);
    expect(await run("queue result sums 0/1")).toMatchObject({ code: 0, out: "" });
    expect(await run("queue result sums 0/2")).toMatchObject({ code: 1, out: "" });
    expect(await run("queue result sums 0/3")).toMatchObject({ code: 7, out: "" });
    expect((await run("queue history sums")).out).toMatch(
      /RESULT\n0\/2 .*printed more than.*\n0\/1 .* -\n0\/0 .*anna +\[1,2\]/,
    );
    const { out } = await run("queue history sums --json");
    expect(JSON.parse(out)[2]).toMatchObject({ address: "0/0", result: "[1,2]\n" });
  });

  it("kills its command when the queue is deleted", async () => {
    await queueOf("i", ["x"], { lockMs: 1_000 });
    const work = start("queue work i", "echo $$; exec sleep 600");
    await expect.poll(() => work.result.out).not.toBe("");
    await log.admin().deleteQueue("i");
    expect((await work.finished).code).toBe(3);
    expect(isRunning(work.result.out)).toBe(false);
  });

  it("spends no attempt on a program that is not there", async () => {
    const queue = await queueOf("j", ["x"]);
    const { code, err } = await run(`queue work j -- ${join(folder, "missing")}`);
    expect([code, err]).toEqual([1, expect.stringContaining("there is no such program")]);
    expect(await queue.peek()).toMatchObject([{ state: "waiting", failedCount: 0 }]);
  });
});

const WITH_IDS = "-c message.id.window.ms=3600000";

describe("strata stream", () => {
  it("lists each key on one line of text, and exactly as JSON", async () => {
    await log.admin().createTopic({ name: "listed", partitions: 1, keyIndex: true });
    await using stream = log.stream({ topic: "listed" });
    for (const key of ["gone", Uint8Array.of(0xff, 0), "a\tb\nc\u001b[2J", "é-1", "é-2"]) {
      await stream.append(key, [1], { timestamp: 0 });
    }
    await stream.delete("gone");
    const { out, err } = await run("stream list listed");
    expect(out.replaceAll("\t1970-01-01T00:00:00.000Z", "").split("\n")).toEqual([
      "é-2\t4",
      "é-1\t3",
      expect.stringMatching(/^a[ -~]+\t2$/),
      "hex ff 00\t1",
      "",
    ]);
    expect(err).toBe("4 keys\n");
    expect((await run("stream list listed --prefix é-1")).out).toMatch(/^é-1\t3\t\S+\n$/);
    const [, from] = /--from (\S+)/.exec((await run("stream list listed --max 2")).err);
    const rest = (await run(`stream list listed --json --from ${from}`)).out.trimEnd().split("\n");
    expect(rest.map((line) => JSON.parse(line))).toEqual([
      { key: "a\tb\nc\u001b[2J", revision: "2", timestamp: 0 },
      { key: { base64: "/wA=" }, revision: "1", timestamp: 0 },
    ]);
  });

  beforeAll(() => run(`topic create orders -p 1 -c index.keys=true ${WITH_IDS}`));

  it("appends at the expected revision only, and reads in both directions", async () => {
    expect(await run("stream append orders a 1 2 --expect none")).toMatchObject({ out: "1\n" });
    expect(await run("stream append orders a 9 --expect none")).toMatchObject({
      code: 6,
      err: expect.stringMatching(/expected no events, but the key has revision 1.*stream read/),
    });
    await run("stream append orders b 0");
    expect((await runOn("3\n\n4\n", "stream append orders a --expect 1")).out).toBe("4\n");
    expect(await run("stream read orders a")).toEqual({
      code: 0,
      out: "a\t1\na\t2\na\t3\na\t4\n",
      err: '"a" is at revision 4\n',
    });
    expect(await run("stream read orders a --backwards --from 3 --max 2")).toMatchObject({
      out: "a\t3\na\t2\n",
      err: expect.stringContaining("--from 0 continues"),
    });
    const last = JSON.parse((await run("stream last orders a --json")).out);
    expect(last).toMatchObject({ key: "a", value: "4", offset: "4" });
    expect((await run("replay orders --key b --key c")).out).toBe("b\t0\n");
  });

  it("reads a history of several pages, and tells a deletion from an event", async () => {
    const events = [...Array(2_100).keys()];
    await runOn(events.join("\n"), "stream append orders long");
    const { out } = await run("stream read orders long --max 2050");
    expect(out).toBe(`long\t${events.slice(0, 2_050).join("\nlong\t")}\n`);
    await log.stream({ topic: "orders" }).delete("long");
    expect(await run("stream last orders long")).toMatchObject({ code: 3, out: "" });
    expect((await run("stream read orders long")).err).toMatch(/no events; it was deleted at/);
  });

  it("stores an id once, and no empty input", async () => {
    const first = await run("stream append orders c x --id i");
    expect(first.err).toContain("event 1 is not JSON");
    const again = await run("stream append orders c x --id i --expect none --json");
    expect(JSON.parse(again.out)).toEqual({ revision: first.out.trim(), duplicate: true });
    expect((await runOn("\n", "stream append orders c")).code).toBe(1);
  });

  it("takes an indented event, and refuses what would make the key unreadable", async () => {
    const indented = '{\r\n  "n": 1\r\n}\r\n';
    expect((await runOn(indented, "stream append orders d")).code).toBe(0);
    const refused = { code: 1, err: expect.stringContaining("--raw") };
    expect(await runOn("n,x\n1,2\n", "stream append orders d")).toMatchObject(refused);
    expect(await run("stream append orders new {n:1}")).toMatchObject(refused);
    expect((await log.stream({ topic: "orders" }).read("d")).events).toEqual([{ n: 1 }]);
    expect((await run("stream append orders d text --raw")).code).toBe(0);
    await queueOf("indented", []);
    expect((await runOn(indented, "queue add indented")).err).toMatch(/INVALID_REQUEST.*jq -c/);
  });

  it("gets a dead letter back as a second event only on request", async () => {
    await run("topic create orders.dlq -p 1");
    const fields = { topic: "orders", partition: 0, offset: 0, attempts: 1, "failed.at": 0 };
    const origin = Object.entries(fields).map(([name, value]) => [`dlq.${name}`, `${value}`]);
    const headers = Object.fromEntries([["message.id", "i"], ...origin]);
    const records = [1, 2].map((value) => ({ key: "e", value, headers }));
    await log.producer().sendBatch({ topic: "orders.dlq", records });
    const refused = { code: 1, err: expect.stringContaining("orders has a key index") };
    expect(await run("dlq redrive orders.dlq --dry-run")).toMatchObject(refused);
    expect(await run("dlq redrive orders.dlq")).toMatchObject(refused);
    const skipped = await run("dlq redrive orders.dlq --max 1 --indexed skip");
    expect(skipped.err).toContain("skipped 1 dead letter");
    await run("dlq redrive orders.dlq --all-readers");
    const { events, records: stored } = await log.stream({ topic: "orders" }).read("e");
    expect([events, stored[0]?.header("message.id")]).toEqual([[2], "i"]);
  });
});

describe("strata produce", () => {
  it("leaves out the lines whose message ids the topic has, and counts them", async () => {
    await run(`topic create hooks -p 3 ${WITH_IDS}`);
    const said = async (input: string, flags: string) =>
      (await runOn(input, `produce hooks ${flags}`)).err.replace(/ in hooks.*\)/, "");
    const byField = await said('{"n":1}\n{"n":2}\n{"n":1}\n', "--id-field n");
    expect(byField).toBe("2 records stored; 1 duplicate left out\n");
    expect(await said("n,x\n2,a\n3,b\n", "--csv --id-field n")).toContain("1 record stored; 1 d");
    expect(await said("a\nb\n", "--id 3")).toContain("1 record stored; 1 duplicate");
    expect(await said("a\nb\nc\n", "--id 3")).toContain("1 record stored; 2 duplicates");
    expect(await said('{"n":""}\n', "--id-field n")).toContain("line 1 of the input has an empty");
    expect(await said("n,x\n,a\n", "--csv --id-field n")).toContain("line 2 of the input has an");
  });
});

function letterHeaders(topic: string) {
  const fields = Object.entries({ topic, partition: 0, offset: 0, attempts: 1, "failed.at": 0 });
  return Object.fromEntries(fields.map(([name, value]) => [`dlq.${name}`, `${value}`]));
}

describe("a command that writes a message id again", () => {
  const warningsIn = ({ err }) => err.match(/\S+(?= has deduplication, but)/g);

  it("warns once in a redrive and its dry run, for topics with deduplication", async () => {
    await run(`topic create paid -p 1 ${WITH_IDS}`);
    for (const name of ["unchecked", "paid.dlq"]) await run(`topic create ${name} -p 1`);
    await log.producer().send({ topic: "paid", value: 1, id: "i" });
    const records = ["unchecked", "paid", "paid"].map((topic) => {
      return { value: 1, headers: { "message.id": "i", ...letterHeaders(topic) } };
    });
    await log.producer().sendBatch({ topic: "paid.dlq", records });
    expect(warningsIn(await run("dlq redrive paid.dlq --dry-run"))).toEqual(["paid"]);
    expect(warningsIn(await run("dlq redrive paid.dlq"))).toEqual(["paid"]);
    expect(await log.admin().listOffsets({ topic: "paid", at: "latest" })).toMatchObject([
      { offset: 3n },
    ]);
  });

  it.each([
    ["produce", "copies"],
    ["queue add", "copied-jobs"],
  ])("warns once in %s, unless the records have ids of their own", async (command, name) => {
    await run(`topic create ${name} -p 1 ${WITH_IDS}`);
    await log.admin().createQueue({ name });
    const warnings = async (header) =>
      warningsIn(await runOn("1\n2\n", `${command} ${name} --header ${header}`));
    expect(await warnings("message.id=i")).toEqual([name]);
    expect(await warnings("message.id=i --id j")).toBeNull();
    expect(await warnings("other=i")).toBeNull();
  });
});

it("a redrive needs --yes where an old record replaces a newer one", async () => {
  await run("topic create rates -p 1 -c cleanup.policy=compact");
  await run("topic create rates.dlq -p 1");
  await log.admin().createQueue({ name: "reminders", partitions: 1, unique: "key" });
  await log.admin().createQueue({ name: "notices", partitions: 1 });
  await log.queue({ name: "reminders" }).add({ key: "k", value: "new" });
  const records = ["notices", "rates", "rates", "reminders"].map((topic) => {
    return { key: "k", value: "old", headers: letterHeaders(topic) };
  });
  await log.producer().sendBatch({ topic: "rates.dlq", records });
  expect((await run("dlq redrive rates.dlq --all-readers")).err).toContain("confirm with --yes");
  expect(await log.admin().listOffsets({ topic: "rates", at: "latest" })).toMatchObject([
    { offset: 0n },
  ]);
  for (const flag of [" --dry-run", " --yes"]) {
    const { err } = await run(`dlq redrive rates.dlq --all-readers${flag}`);
    expect(err.match(/\S+(?= is compacted| has unique keys)/g)).toEqual(["rates", "reminders"]);
  }
  const { value: job } = await log.queue({ name: "reminders" }).jobs().next();
  expect(job.text()).toBe("old");
  await job.done();
});

describe("strata topic", () => {
  const turnOn = (topic: string) => `topic alter ${topic} --set index.keys=true`;

  it("says what a key index refuses, and waits until it is ready", async () => {
    await run("topic create grown -p 2");
    await run("stream append grown a 1");
    const notice =
      /^With a key index grown refuses:.*murmur2_random.*sarama.*kafka-go.*platformatic/s;
    expect((await run(`${turnOn("grown")} --dry-run`)).err).toMatch(notice);
    expect((await run("stream read grown a")).err).toContain("strata topic alter --set");
    const { code, err } = await run(turnOn("grown"));
    expect([code, err]).toEqual([0, expect.stringMatching(notice)]);
    expect(err).toContain("key index: ready");
    expect((await run("topic describe grown")).out).toContain("key index: ready");
    const stray = await runOn("a:1", "produce grown --key-separator : --partition 1");
    expect(stray.err).toMatch(/WRONG_PARTITION.*omit --partition/);
  });

  it("names the misplaced key of an index that fails", async () => {
    await run("topic create stray -p 2");
    await runOn("a:1", "produce stray --key-separator : --partition 1");
    const failed = 'failed: the key "a" at offset 0 of partition 1 belongs to partition 0';
    const outcome = await run(turnOn("stray"));
    expect(outcome).toEqual({ code: 1, out: "", err: expect.stringContaining(failed) });
    expect((await run("topic describe stray")).out).toContain(failed);
  });
});

describe("--dry-run", () => {
  it("changes nothing, needs no --yes, and fails as the real command would", async () => {
    await queueOf("dry", ["a", "b", "c"]);
    await log.admin().commitOffsets("dry-group", [{ topic: "dry", partition: 0, offset: 1 }]);
    const state = async () => [
      await log.admin().listTopics(),
      await log.admin().describeTopic("dry"),
      await log.admin().listQueues(),
      await log.admin().listOffsets({ topic: "dry", at: "earliest" }),
      await log.admin().describeGroup("dry-group"),
    ];
    const before = await state();
    for (const [line, says] of [
      ["topic create dry-2", "would create dry-2"],
      ["topic add-partitions dry --total 2", "would have 2 partitions"],
      ["topic alter dry --set retention.ms=1234567", "retention.ms"],
      ["topic delete-records dry --before 2", "2"],
      ["topic delete dry", "would delete dry"],
      ["queue create dry-2", "would create dry-2"],
      ["queue alter dry --attempts 77", "77"],
      ["queue delete dry", "would delete dry"],
      ["group reset-offsets dry-group --to end", "3"],
      ["group delete dry-group", "would delete dry-group"],
    ]) {
      expect(await run(`${line} --dry-run`), line).toMatchObject({
        code: 0,
        out: expect.stringContaining(says),
        err: expect.stringContaining("nothing was changed"),
      });
    }
    expect(await state()).toEqual(before);
    expect((await run("topic delete nowhere --dry-run")).code).toBe(3);
  });
});

describe("a queue that is created on a topic with records", () => {
  it("must say where it starts", async () => {
    await queueOf("again", ["a", "b", "c"]);
    await run("queue delete again --yes");
    expect((await run("queue create again")).err).toMatch(/already has records.*needs "from"/);
    expect((await run("queue create again --from end")).err).toBe("");
  });
});

it("strata dlq redrive names the other readers of a topic, and sends only on request", async () => {
  const admin = log.admin();
  for (const name of ["sold", "sold.dlq"]) await admin.createTopic({ name, partitions: 1 });
  const fields = {
    topic: "sold",
    group: "own",
    partition: 0,
    offset: 0,
    attempts: 1,
    "failed.at": 0,
  };
  const headers = Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [`dlq.${name}`, `${value}`]),
  );
  const fail = () => log.producer().send({ topic: "sold.dlq", value: 1, headers });
  const read = (group: string, topic: string) =>
    admin.commitOffsets(group, [{ topic, partition: 0, offset: 0 }]);
  const sentCount = async () => (await admin.describeEnds("sold"))[0]?.endOffset;
  await Promise.all([fail(), read("own", "sold"), read("elsewhere", "sold.dlq")]);
  expect((await run("dlq redrive sold.dlq")).code).toBe(0);

  await Promise.all([fail(), read("stopped", "sold")]);
  await admin.createQueue({ name: "thanks", topic: "sold", from: "latest" });
  for (const flags of [" --dry-run", ""]) {
    const { err } = await run(`dlq redrive sold.dlq${flags}`);
    expect(err).toMatch(/again by group stopped, queue thanks\. .*--all-readers/);
  }
  expect(await sentCount()).toBe(1n);
  await run("dlq redrive sold.dlq --all-readers");
  expect(await sentCount()).toBe(2n);
});
