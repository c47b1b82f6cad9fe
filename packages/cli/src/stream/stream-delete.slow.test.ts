import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { createProgram } from "../program.ts";

let cluster: TestCluster;
let folder: string;

beforeAll(async () => {
  cluster = await startTestCluster();
  folder = await mkdtemp(join(tmpdir(), "stratalog-erasure-"));
  vi.stubEnv("XDG_CONFIG_HOME", folder);
  vi.stubEnv("STRATALOG_BROKERS", cluster.addresses.join(","));
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await cluster.stop();
  await rm(folder, { recursive: true });
});

/** Runs a command line in this process. The words of `more` may have spaces. */
async function run(line: string, ...more: string[]) {
  const result = { code: 0, text: "", notes: "" };
  const { signal } = new AbortController();
  await createProgram({
    output: {
      line: (text) => void (result.text += text),
      note: (text) => void (result.notes += text),
      fields() {},
      write: (lines) => lines.take().length > 0,
      progress() {},
    },
    signal,
    force: signal,
    outliveTerminal() {},
    setExitCode: (code) => void (result.code = code),
  }).parseAsync([...line.split(" "), ...more], { from: "user" });
  return result;
}

describe("strata stream delete", () => {
  it("erases only when confirmed, and its receipt tells when the events are gone", async () => {
    for (const name of ["bank", "states"]) {
      await run(`topic create ${name} -c index.keys=true -c erasure.ms=3600000`);
    }
    await run("topic alter states --set snapshots.of=bank");
    await run("stream append bank ann 1 2");
    await run("stream append bank bob 1");
    await expect(run("stream delete bank ann --erase")).rejects.toThrow("confirm with --yes");
    await expect(run("stream delete bank ann --wait")).rejects.toThrow("needs --erase");
    const preview = "stream delete bank ann --erase --dry-run --expect";
    await expect(run(`${preview} 0`)).rejects.toMatchObject({ code: "WRONG_EXPECTED_REVISION" });
    expect((await run(`${preview} 1`)).text).toBe('would erase "ann" at revision 1');
    expect((await run("stream last bank ann")).code).toBe(0);
    const { text: receipt } = await run("stream delete bank ann --erase --yes");
    expect(await run("stream erasure --wait --timeout 1s", receipt)).toMatchObject({
      code: 8,
      text: expect.stringMatching(/bank\/\d+: the replica.*states\/\d+: the replica/s),
    });
    for (const name of ["bank", "states"])
      await run(`topic alter ${name} --set erasure.ms=1000 --yes`);
    const pretty = JSON.stringify(JSON.parse(receipt), null, 2);
    expect(await run("stream erasure --wait", pretty)).toMatchObject({ code: 0, text: "erased" });
    const second = await run("stream delete bank bob --erase --yes --wait");
    expect(second).toMatchObject({ code: 0, notes: expect.stringMatching(/erased$/) });
    const { text } = await run("stream erasure -o json", `${receipt}\n${second.text}`);
    expect(JSON.parse(text)).toEqual({ isErased: true, waitsFor: [] });
  });

  it("refuses to erase a key without a record, unless any revision is expected", async () => {
    for (const flag of ["--yes", "--dry-run"]) {
      await expect(run(`stream delete bank anm --erase ${flag}`)).rejects.toThrow("check the key");
    }
    expect((await run("stream delete bank anm --erase --yes --expect any")).code).toBe(0);
  });

  it("without --erase gives nothing that could be confirmed", async () => {
    const { text } = await run("stream delete bank cy -o json");
    await expect(run("stream erasure", text)).rejects.toThrow("is no erasure mark");
    await expect(run("stream erasure cy")).rejects.toThrow("is no receipt");
  });
});

it("strata stream accept-loss serves a topic again whose first records are gone", async () => {
  await run("topic create cut -p 3 -c index.keys=true");
  await run("stream append cut ann 1 2");
  await run("topic delete-records cut --before end --yes");
  await expect(run("stream read cut ann")).rejects.toThrow("strata stream accept-loss cut");
  const { text } = await run("stream accept-loss cut -o json");
  expect(JSON.parse(text)).toMatchObject([{ offset: "2" }]);
  expect((await run("stream append cut ann 3 --expect none")).text).toBe("2");
});

it("strata apply turns erasure on only with --yes, and export writes it", async () => {
  const file = join(folder, "cluster.yaml");
  await run("topic create people -c index.keys=true");
  await writeFile(
    file,
    "topics:\n  - { name: people, keyIndex: true, erasure: { withinMs: 60000 } }\n",
  );
  const unconfirmed = await run(`apply ${file}`).then(JSON.stringify, String);
  expect(unconfirmed).toContain("--yes");
  expect((await run("export")).text).not.toContain("60000");
  await run(`apply ${file} --yes`);
  expect((await run("export")).text).toMatch(/erasure:[\s{]*withinMs: 60000/);
});
