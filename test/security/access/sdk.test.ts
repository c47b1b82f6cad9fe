// The SDK's users against three brokers in mode enforce.
import { inspect } from "node:util";
import { machineClock, machineTime } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import {
  codeOf,
  type EnforcedCluster,
  grants,
  PASSWORD,
  readAll,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";

let rig: EnforcedCluster;
beforeAll(async () => {
  rig = await startEnforced({
    brokers: 3,
    clock: "virtual",
    settings: { "group.reconnect.ms": 300_000 },
  });
});
afterAll(() => rig.stop());

/** The first use of each part of the SDK. */
function firstUses(log: Stratalog, topic: string): Promise<string[]> {
  const uses = [
    log.producer().send({ topic, value: "x" }),
    log.producer({ acks: "leader", compression: "gzip" }).send({ topic, value: "x" }),
    readAll(log.consumer({ group: topic, topics: [topic] })),
    readAll(log.consumer({ assign: [{ topic, partition: 0, offset: 0n }] })),
    log.consumer({ group: topic, topics: [topic] }).run({ handler: () => {} }),
    readAll(log.replay({ topic })),
    log.materialize({ topic, fold: () => 1 }),
    log.admin().describeReplication(),
    log.access().describeActivity(),
  ];
  return Promise.all(uses.map(codeOf)).then((codes) => [...new Set(codes)]);
}

/** Starts a member and a consumer without a group; resolves when both have read a record. */
async function startReaders(log: Stratalog, topic: string) {
  await rig.root.producer().send({ topic, value: "x" });
  const seen: unknown[] = [];
  const handler = (record: unknown): void => void seen.push(record);
  const consumers = [
    log.consumer({ group: topic, topics: [topic], fromBeginning: true, sessionTimeoutMs: 300_000 }),
    log.consumer({ assign: [{ topic, partition: 0, offset: 0n }] }),
  ];
  const ends = consumers.map((consumer) => codeOf(consumer.run({ handler })));
  await expect.poll(() => seen.length).toBe(2);
  return { seen, ends };
}

describe("a client", () => {
  it.each([
    undefined,
    { user: "absent", password: "wrong" },
    { token: "slt_wrong" },
    { token: "foreign" },
  ])("with the login %o fails in every part", async (auth) => {
    expect(await firstUses(rig.connect(auth), "any")).toEqual(["AUTHENTICATION_FAILED"]);
  });

  it("without rights is denied in every part, also when it may describe", async () => {
    const log = await rig.user("bare");
    await rig.root.producer().send({ topic: "bare", key: "k", value: "x" });
    expect(await firstUses(log, "bare")).toEqual(["ACCESS_DENIED"]);
    await rig.access.grant("bare", grants("describe topic bare", "describe group bare"));
    expect(await firstUses(log, "bare")).toEqual(["ACCESS_DENIED"]);
    const { refusals } = await rig.access.describeActivity();
    const own = refusals.filter(
      ({ user, needs }) => user === "bare" && needs === "describe on the cluster",
    );
    expect(own).toMatchObject([{ event: "denied", count: 6 }]);
  });

  it("shows no secret when it is inspected", async () => {
    const shown = inspect([rig.root, rig.access, rig.root.producer()], {
      depth: 20,
      showHidden: true,
    });
    expect(shown).not.toMatch(/battery|sls_/);
  });
});

describe("a producer with write alone", () => {
  it("serves its other topics while a right is gone, and all when it is back", async () => {
    const log = await rig.user("shop", "write topic shop", "write topic other");
    await rig.root.admin().createTopic({ name: "other", partitions: 1 });
    const producer = log.producer({ maxBatchBytes: 256 });
    const send = (topic: string) => producer.send({ topic, value: "x".repeat(200) });
    await send("shop");
    await rig.access.revoke("shop", grants("write topic shop"));
    const codes = await Promise.all(Array.from({ length: 20 }, () => codeOf(send("shop"))));
    expect(new Set(codes)).toEqual(new Set(["ACCESS_DENIED"]));
    await send("other");
    await rig.access.grant("shop", grants("write topic shop"));
    expect(await send("shop")).toMatchObject({ offset: 1n });

    await rig.access.disableUser("shop");
    expect(await codeOf(send("shop"))).toBe("AUTHENTICATION_FAILED");
    await rig.access.enableUser("shop");
    expect(await send("shop")).toMatchObject({ offset: 2n });
  });

  it("knows which batches were in flight when its token was revoked", async () => {
    await rig.user("cut", "write topic cut");
    const { token, id } = await rig.access.createToken({ user: "cut" });
    const producer = rig.connect({ token }).producer();
    await producer.send({ topic: "cut", value: "x" });
    // The quota keeps batches unread on the stream.
    await rig.access.setQuota("cut", { produce: 100 });
    const sends = Array.from({ length: 12 }, () =>
      producer
        .send({ topic: "cut", value: new Uint8Array(200_000) })
        .catch((error: unknown) => error),
    );
    await sends[0];
    await rig.access.revokeToken(id);
    expect(await sends[4]).toMatchObject({ code: "AUTHENTICATION_FAILED", outcomeUnknown: true });
    expect(await sends[11]).toMatchObject({ code: "AUTHENTICATION_FAILED", outcomeUnknown: false });
  });
});

describe("consumers with read alone", () => {
  it.each([
    [
      "revoked",
      "ACCESS_DENIED",
      (name: string) => rig.access.revoke(name, grants(`read topic ${name}`)),
    ],
    ["disabled", "AUTHENTICATION_FAILED", (name: string) => rig.access.disableUser(name)],
    ["rekeyed", "AUTHENTICATION_FAILED", (name: string) => rig.access.setPassword(name, "new")],
  ])("end, and leave their group, when the user is %s", async (name, code, change) => {
    const log = await rig.user(name, `read topic ${name}`, `read group ${name}`);
    const { ends } = await startReaders(log, name);
    await change(name);
    expect(await Promise.all(ends)).toEqual([code, code]);
    const members = async () => (await rig.root.admin().describeGroup(name)).members;
    await expect.poll(members).toEqual([]);
  });

  it("go on when their function has the next token", async () => {
    await rig.user("turn", "read topic turn", "read group turn");
    const first = await rig.access.createToken({ user: "turn" });
    let { token } = first;
    const { seen, ends } = await startReaders(
      rig.connect({ token: async () => `${token}\n` }),
      "turn",
    );
    ({ token } = await rig.access.createToken({ user: "turn" }));
    await rig.access.revokeToken(first.id);
    await rig.root.producer().send({ topic: "turn", value: "y" });
    const atOne = () => seen.filter((record) => Reflect.get(record as object, "offset") === 1n);
    await expect.poll(atOne).toHaveLength(2);
    expect(await Promise.race([...ends, Promise.resolve("running")])).toBe("running");
  });
});

describe("an administrator", () => {
  it("sees what it has stored, and gets a code for each mistake", async () => {
    const { access } = rig;
    await access.createUser({ name: "kept", grants: [{ right: "describe", resource: "cluster" }] });
    await access.setQuota("kept", { fetch: 5, requests: 7 });
    await access.setQuota("kept", { requests: 0 });
    expect(await access.listUsers()).toContainEqual({
      name: "kept",
      isEnabled: true,
      mechanisms: [],
      grants: grants("describe cluster"),
      tokens: [],
      quota: { fetch: 5 },
    });
    expect(await codeOf(access.createUser({ name: "kept" }))).toBe("USER_ALREADY_EXISTS");
    expect(await codeOf(access.setQuota("kept", { fetch: 0.5 }))).toBe("INVALID_REQUEST");
    expect(await codeOf(access.setPassword("kept", ""))).toBe("INVALID_REQUEST");
    expect(await codeOf(access.describeUser("absent"))).toBe("USER_NOT_FOUND");
    expect(await codeOf(access.revokeToken("00"))).toBe("TOKEN_NOT_FOUND");
    expect(await codeOf(access.deleteUser("adm"))).toBe("LAST_ADMINISTRATOR");
  });

  it("logs in again when the brokers call its session expired", async () => {
    // Access control ignores `advance`. Brokers read `machineTime`, and clients `machineClock`.
    let behindMs = 2 * 3_600_000;
    const clock = { ...machineClock, wallMs: () => machineClock.wallMs() - behindMs };
    const brokersClock = vi.spyOn(machineTime, "clock", "get").mockReturnValue(clock);
    const late = await startEnforced().finally(() => brokersClock.mockRestore());
    onTestFinished(() => late.stop());
    const log = late.connect({ user: "adm", password: PASSWORD });
    await log.admin().createTopic({ name: "late", partitions: 1 });
    await log.admin().listOffsets({ topic: "late", at: "latest" });
    behindMs = 0;
    // Without idempotence the first use of the old token is a stream.
    await log.producer({ idempotent: false }).send({ topic: "late", value: "x" });
    const { refusals } = await log.access().describeActivity();
    expect(refusals).toMatchObject([{ event: "log-in-failed", needs: "a newer token" }]);
    expect(await late.access.describe()).toMatchObject({ user: "adm", credential: "password" });
  });

  it("logs in although the first broker is gone, and learns whose activity is missing", async () => {
    const log = rig.connect({ user: "adm", password: PASSWORD });
    await rig.cluster.stopBroker(1);
    expect((await log.access().describeActivity()).silentBrokers).toMatchObject([{ brokerId: 1 }]);
  });
});
