import { CodedError } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { errorLine } from "../output/error-line.ts";
import { exitCodeOf } from "../output/exit-codes.ts";
import { createProgram } from "../program.ts";

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3 });
  log = cluster.connect();
});

afterAll(() => cluster.stop());

async function run(line: string) {
  const result = { code: 0, out: "", err: "" };
  const { signal } = new AbortController();
  const program = createProgram({
    output: {
      line: (text) => (result.out += `${text}\n`),
      note: (text) => (result.err += `${text}\n`),
      fields() {},
      progress() {},
    },
    signal,
    force: signal,
    outliveTerminal() {},
    setExitCode() {},
  });
  const args = [...line.split(" "), "--brokers", cluster.addresses.join()];
  await program.parseAsync(args, { from: "user" }).catch((error: unknown) => {
    result.err += errorLine(error);
    result.code = exitCodeOf(CodedError.from(error));
  });
  return result;
}

async function deletedIds(name: string): Promise<string[]> {
  const { out } = await run(`topic list --deleted --prefix ${name} --json`);
  return JSON.parse(out).map(({ topicId }) => topicId);
}

it("a deletion names the command that brings an event store back with its revisions", async () => {
  const { topicId } = await log.admin().createTopic({ name: "bank", keyIndex: true });
  const { revision } = await log.stream({ topic: "bank" }).append("ann", [100, -10, -10]);
  const { out, err } = await run("topic delete bank --yes");
  expect(out).toBe("deleted bank\n");
  const [, undo = ""] = /^until \S+Z, `strata (.*)` brings it back$/m.exec(err) ?? [];
  expect((await run("topic list --deleted")).out).toMatch(
    new RegExp(`^bank +${topicId} +\\S+Z +\\S+Z +\\d`, "m"),
  );

  expect((await run(`${undo} --dry-run`)).out).toContain("would restore bank");
  expect((await run(`${undo} --from file:///backups`)).err).toContain("needs --at");
  expect(await deletedIds("bank")).toEqual([topicId]);
  expect(await run(undo)).toMatchObject({ code: 0, out: expect.stringContaining("restored bank") });
  expect(await log.stream({ topic: "bank" }).read("ann")).toMatchObject({ revision });
});

it("a topic whose name is taken comes back under another, and so does its queue", async () => {
  await run("queue create mail");
  await run("topic delete mail --yes");
  await run("queue create mail");
  expect(await run("topic restore mail")).toMatchObject({
    code: 6,
    err: expect.stringContaining("--as NAME"),
  });
  expect(await run("topic restore mail --as mail-old")).toMatchObject({
    out: expect.stringContaining("restored mail as mail-old"),
    err: "its queue mail is now called mail-old\n",
  });
});

it("a restore of the latest deletion points to an earlier one", async () => {
  const { topicId } = await log.admin().createTopic({ name: "twice" });
  await run("topic delete twice --yes");
  await run("topic create twice");
  await run("topic delete twice --yes");
  expect((await run("topic restore twice")).err).toContain(`--id ${topicId} --as NAME`);
  await run(`topic restore twice --id ${topicId} --as once`);
  expect(await log.admin().describeTopic("once")).toMatchObject({ topicId });
});

it("--now is final, and never guesses between an existing and a deleted topic", async () => {
  const { topicId } = await log.admin().createTopic({ name: "scratch" });
  await run("topic delete scratch --yes");
  await run("topic create scratch");
  expect((await run("topic delete scratch --now --yes")).err).toContain("nothing was deleted");
  expect((await run(`topic delete scratch --now --yes --id ${topicId}`)).code).toBe(0);
  expect((await run("topic delete scratch --now --yes")).err).toContain("the deletion is final");

  await run("topic create scratch");
  await run("topic delete scratch --yes");
  expect((await run("topic delete scratch --now --yes")).code).toBe(0);
  expect(await deletedIds("scratch")).toEqual([]);
  expect(await run("topic restore scratch")).toMatchObject({
    code: 3,
    err: expect.stringContaining("--at TIME"),
  });
});
