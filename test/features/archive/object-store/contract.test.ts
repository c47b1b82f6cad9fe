// What every object store must do. The directory and S3 are opened as a broker opens them.
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { encodeUtf8, machineTimers, SeededRandom } from "@stratalog/base";
import { listAll, MemoryObjectStore, type ObjectStore } from "@stratalog/object-store";
import { FlakyObjectStore } from "@stratalog/object-store/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { canRun } from "../../../kit/skips.ts";
import { configuredStore, putForeignObjects } from "../../../kit/outside/configured-store.ts";
import { KMS_KEY, NEEDS_MINIO, startMinio } from "../../../kit/outside/minio-server.ts";
import { TcpBalancer } from "../../../kit/faults/tcp-balancer.ts";
import { needsS3Server, S3Server } from "../../../kit/outside/s3-server.ts";

const DIGITS = encodeUtf8("0123456789");
const text = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString();

function keepsTheContract(open: () => ObjectStore | Promise<ObjectStore>): void {
  let store: ObjectStore;
  beforeAll(async () => void (store = await open()));
  afterAll(() => store.close());
  const putAll = async (names: readonly string[]): Promise<void> => {
    for (let at = 0; at < names.length; at += 16) {
      await Promise.all(names.slice(at, at + 16).map((name) => store.put(name, [])));
    }
  };
  const names = async (...args: Parameters<ObjectStore["list"]>) =>
    (await store.list(...args)).map(({ name }) => name);

  it("joins the parts, leaves them to the caller, and replaces an object", async () => {
    const bytes = DIGITS.slice();
    await store.put("whole/a", [encodeUtf8("an older and longer one")]);
    await store.put("whole/a", [bytes.subarray(5), new Uint8Array(0), bytes.subarray(0, 2)]);
    expect(text(bytes)).toBe("0123456789");
    bytes.fill(0);
    (await store.get("whole/a"))?.fill(0);
    expect(text(await store.get("whole/a"))).toBe("5678901");
    expect(await store.list("whole/")).toEqual([{ name: "whole/a", sizeBytes: 7 }]);
  });

  it("keeps an object of 16 MiB", async () => {
    const bytes = Buffer.alloc(16 * 1024 * 1024 + 3, new SeededRandom(1).bytes(4099));
    await store.put("large", [bytes.subarray(0, 1_500_000), bytes.subarray(1_500_000)]);
    expect(bytes.equals((await store.get("large"))!)).toBe(true);
    const range = (await store.get("large", { start: 7_000_001, length: 4_194_304 }))!;
    expect(bytes.subarray(7_000_001, 11_194_305).equals(range)).toBe(true);
  });

  it.each([
    [0, 1, "0"],
    [3, 4, "3456"],
    [0, 10, "0123456789"],
    [8, 100, "89"],
    [10, 1, ""],
    [99, 5, ""],
    [4, 0, ""],
  ])("cuts the range from %i of length %i at the end", async (start, length, expected) => {
    await store.put("digits", [DIGITS]);
    expect(text(await store.get("digits", { start, length }))).toBe(expected);
  });

  it("tells an empty object from a missing one, and from the start of a name", async () => {
    await store.put("empty/a", []);
    for (const range of [undefined, { start: 0, length: 5 }]) {
      expect(text(await store.get("empty/a", range))).toBe("");
      expect(await store.get("empty/b", range)).toBeUndefined();
      expect(await store.get("empty/a/b", range)).toBeUndefined();
      expect(await store.get("nowhere/a", range)).toBeUndefined();
    }
  });

  it("deletes, also what is not there", async () => {
    await putAll(["gone/a/1", "gone/a/2"]);
    for (const name of ["gone/a/1", "gone/a/1", "never/there"]) await store.delete(name);
    expect(await store.get("gone/a/1")).toBeUndefined();
    expect(await names("gone/")).toEqual(["gone/a/2"]);
    await store.delete("gone/a/2");
    expect(await names("gone")).toEqual([]);
  });

  it("lists by any prefix, after any name, up to a limit", async () => {
    const all = ["0/0a-1", "0/0a-2", "0/0b-1", "1/0a-1", "10/Z", "10/_", "10/a.b", "2/x", "id"].map(
      (name) => `tree/${name}`,
    );
    await putAll([...all.toReversed(), "trees", "tre/e"]);
    const prefixes = ["tree/", "tree/0/", "tree/0/0a", "tree/1", "tree/id", "tree/7/", "tree/id/"];
    const afters = [...all, "tree/0/0a", "tree/0/0a-15", "tree/0/z", "tree/3/a", "tree/", "a", "u"];
    for (const prefix of prefixes) {
      expect(await names(prefix), prefix).toEqual(all.filter((name) => name.startsWith(prefix)));
      for (const after of afters) {
        const expected = all.filter((name) => name.startsWith(prefix) && name > after).slice(0, 3);
        expect(await names(prefix, { after, limit: 3 }), `${prefix} ${after}`).toEqual(expected);
      }
    }
    expect(await names("tree")).toEqual([...all, "trees"]);
    expect(await names("", { after: "tree/2/x", limit: 2 })).toEqual(["tree/id", "trees"]);
  });

  it("lists at most 1,000 at a time, and all in turn", async () => {
    const all = Array.from({ length: 1003 }, (_, index) => `many/${1000 + index}`);
    await putAll(all);
    expect(await names("many/", { limit: 5000 })).toEqual(all.slice(0, 1000));
    const listed: string[] = [];
    for await (const { name } of listAll(store, "many/", { after: "many/1000" })) listed.push(name);
    expect(listed).toEqual(all.slice(1));
  });

  it.each(["", "../out", "a//b", "/a", "a/", "a b", "a?b"])("refuses the name %j", async (name) => {
    for (const call of [() => store.put(name, []), () => store.get(name), () => store.delete(name)])
      await expect(call()).rejects.toMatchObject({ name: "StoreFailure", trouble: "other" });
  });

  it("does nothing for a caller that has given up", async () => {
    const signal = AbortSignal.abort("given up");
    await expect(store.put("aborted", [DIGITS], signal)).rejects.toBe("given up");
    await expect(store.get("digits", undefined, signal)).rejects.toBe("given up");
    await expect(store.list("", {}, signal)).rejects.toBe("given up");
    await expect(store.delete("digits", signal)).rejects.toBe("given up");
    expect(await store.get("aborted")).toBeUndefined();
  });
}

async function expectAllCallsToFail(store: ObjectStore, trouble: string): Promise<void> {
  const calls = [store.put("a/b", [DIGITS]), store.get("a/b"), store.list("a/"), store.delete("a")];
  const outcomes = await Promise.allSettled(calls);
  await store.close();
  expect(outcomes).toMatchObject(calls.map(() => ({ reason: { trouble } })));
}

let scratch: string;
beforeAll(async () => void (scratch = await mkdtemp(join(tmpdir(), "stratalog-objects-"))));
afterAll(() => rm(scratch, { recursive: true }));

describe("memory", () => keepsTheContract(() => new MemoryObjectStore()));

describe("a flaky store without faults", () => {
  const ports = { timers: machineTimers, random: new SeededRandom(1) };
  keepsTheContract(() => new FlakyObjectStore(new MemoryObjectStore(), ports));
});

describe("a directory", () => {
  const open = (name: string) =>
    configuredStore({ "remote.storage.url": pathToFileURL(join(scratch, name)).href });

  keepsTheContract(() => mkdir(join(scratch, "a store")).then(() => open("a store")));

  it("that is missing is no empty one", () => expectAllCallsToFail(open("missing"), "no-bucket"));

  it("fails calls after it was closed", async () => {
    const store = open("a store");
    await store.close();
    await expectAllCallsToFail(store, "other");
  });
});

function behavesLikeS3(settings: (prefix?: string) => Record<string, string>): void {
  keepsTheContract(() => configuredStore(settings("some/prefix")));

  it("does not take a missing bucket for an empty one", async () => {
    const store = configuredStore({ ...settings(), "remote.storage.url": "s3://missing" });
    await expect(store.get("a")).rejects.toMatchObject({ trouble: "no-bucket" });
    await expect(store.list("")).rejects.toMatchObject({ trouble: "no-bucket" });
    await expect(store.delete("a")).rejects.toMatchObject({ trouble: "no-bucket" });
    await store.close();
  });

  it("refuses a wrong key", async () => {
    const path = join(scratch, "wrong-keys");
    await writeFile(path, "AWS_ACCESS_KEY_ID=test-key-id\nAWS_SECRET_ACCESS_KEY=wrong");
    const store = configuredStore({ ...settings(), "remote.storage.keys.file": path });
    await expectAllCallsToFail(store, "refused");
  });

  it("lists past the objects of other programs", async () => {
    const store = configuredStore(settings("shared"));
    const foreign = ["a/day=1/x", "a/day=2/x", "a/e f", "b=1"];
    await putForeignObjects(
      settings(),
      foreign.map((name) => `shared/${name}`),
    );
    for (const name of ["a/days", "c/1"]) await store.put(name, []);
    expect(await store.list("", { limit: 1 })).toMatchObject([{ name: "a/days" }]);
    expect(await store.list("", { limit: 1, after: "a/days" })).toMatchObject([{ name: "c/1" }]);
    await store.close();
  });
}

describe.skipIf(!canRun(needsS3Server("the contract of object stores on S3")))("SeaweedFS", () => {
  let server: S3Server;
  beforeAll(async () => void (server = await S3Server.start()));
  afterAll(() => server.stop());

  behavesLikeS3((prefix) => server.settings(prefix));

  it("is unreachable while it is down, and then has its objects, also behind a proxy", async () => {
    await using proxy = await TcpBalancer.start([Number(new URL(server.endpoint).port)]);
    proxy.roundTripMs = 30;
    const store = configuredStore(server.settings("restart", `http://${proxy.address}`));
    await store.put("a", [new Uint8Array(3_000_000), DIGITS]);
    await server.kill();
    await expectAllCallsToFail(configuredStore(server.settings()), "unreachable");
    await server.restart();
    expect(text(await store.get("a", { start: 3_000_000, length: 99 }))).toBe("0123456789");
    await store.close();
  });
});

describe.skipIf(!canRun(NEEDS_MINIO))("MinIO", () => {
  let server: Awaited<ReturnType<typeof startMinio>>;
  beforeAll(async () => void (server = await startMinio(join(scratch, "minio"))));
  afterAll(() => server.stop());
  const withKey = (id: string) => ({
    "remote.storage.encryption": "aws:kms",
    "remote.storage.kms.key.id": id,
  });

  behavesLikeS3((prefix) => server.settings(prefix));

  describe.each([
    ["its own key", { "remote.storage.encryption": "AES256" }],
    ["a KMS key", withKey(KMS_KEY)],
  ])("encrypting with %s", (key, encryption) => {
    keepsTheContract(() =>
      configuredStore({ ...server.settings(key.replaceAll(" ", "-")), ...encryption }),
    );
  });

  it("refuses an unknown KMS key", async () => {
    const store = configuredStore({ ...server.settings(), ...withKey("unknown") });
    await expect(store.put("a", [DIGITS])).rejects.toThrow("check the KMS key");
    await store.close();
  });
});
