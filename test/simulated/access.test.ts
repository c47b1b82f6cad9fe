// What clients may do while brokers start, crash and lose their controller.
import {
  type AccessMode,
  ADMINISTRATION,
  isAdministrator,
  type UserChange,
} from "@stratalog/access";
import { CodedError, decodeUtf8 } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { decodeRequest, PEER_MESSAGE } from "@stratalog/raft-host/testing";
import { describe, expect, it, onTestFailed } from "vitest";
import { ADM, callOf, enforce } from "./administrator.ts";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";

const NO_BALANCE = "auto.replica.rebalance.enable=false";

function unstarted(founders: number): OperatedCluster {
  const seed = testSeed();
  onTestFailed(() => console.log(`seed ${seed}`));
  return new OperatedCluster({ seed, founders, joiners: 0 });
}

function giveFile(cluster: OperatedCluster, id: number, fields: object = {}): void {
  const machine = cluster.machine(id);
  machine.settings = [...machine.settings, "access.admin.file=admin.json"];
  machine.textFiles.set("admin.json", JSON.stringify({ ...ADM, ...fields }));
}

function restart(cluster: OperatedCluster, id: number): Promise<void> {
  cluster.crash(id);
  return cluster.start(id);
}

function changeUser(
  cluster: OperatedCluster,
  name: string,
  fields: Partial<UserChange>,
): Promise<void> {
  const change = { type: "change-user", name, expected: "any", ...fields } as const;
  return cluster.settled(cluster.services.users.change(change, callOf("adm")));
}

function setMode(cluster: OperatedCluster, mode: AccessMode, id = 1): Promise<void> {
  const { users } = cluster.machine(id).services!;
  return cluster.settled(users.setMode({ mode, trustsPeerNetwork: false }, callOf("adm")));
}

/** Whether a broker would show the caller anything of its cluster now. */
function serves(cluster: OperatedCluster, id: number, { principal } = CALL): boolean {
  const { services } = cluster.machine(id);
  try {
    services?.access.admit(principal, "findBrokers");
    return services?.metadata.image.clusterId !== undefined;
  } catch (error) {
    if (!CodedError.is(error)) throw error;
    return false;
  }
}

/** Starts brokers, and checks after each event of six seconds whether one serves a caller. */
function everServes(
  cluster: OperatedCluster,
  ids: readonly number[],
  calls = [CALL],
): Promise<boolean> {
  for (const id of ids) {
    cluster.machine(id).services = undefined;
    cluster.launch(id);
  }
  return cluster.until(
    () => ids.some((id) => calls.some((call) => serves(cluster, id, call))),
    6_000,
  );
}

async function metric(cluster: OperatedCluster, id: number, name: string): Promise<number> {
  const lines = (await cluster.machine(id).metricsText!()).split("\n");
  return Number(lines.find((line) => line.startsWith(`stratalog_access_${name} `))?.split(" ")[1]);
}

function countLines(cluster: OperatedCluster, text: string): number {
  return cluster.lines.filter((line) => line.includes(text)).length;
}

describe("access.admin.file", () => {
  it("forms a cluster that never serves an anonymous client", async () => {
    using cluster = unstarted(3);
    for (const id of [1, 2, 3]) giveFile(cluster, id);
    expect(await everServes(cluster, [1, 2, 3])).toBe(false);
    expect(cluster.serving).toHaveLength(3);
    expect(cluster.image.access).toMatchObject({ mode: "enforce", revision: 1 });
    expect(serves(cluster, 3, callOf("adm"))).toBe(true);
    // The entry that formed the cluster made the administrator, and no later command.
    expect(countLines(cluster, "access changed")).toBe(0);
  });

  it("keeps its broker closed when the first controller lacks it", async () => {
    using cluster = unstarted(3);
    cluster.launch(1);
    for (const id of [2, 3]) giveFile(cluster, id);
    expect(await everServes(cluster, [2, 3])).toBe(false);
    expect(cluster.serving).toHaveLength(3);
    expect(cluster.image.access).toMatchObject({ mode: "enforce", revision: 1 });
  });

  it.each([
    ["topics", undefined],
    ["a user", "bot"],
    ["a user of that name", ADM.name],
  ])("closes an open cluster that has %s", async (_what, name) => {
    using cluster = unstarted(1);
    await cluster.start(1);
    await cluster.createTopic();
    if (name !== undefined) {
      const change = { type: "change-user", name, expected: "new" } as const;
      await cluster.settled(cluster.services.users.change(change, CALL));
    }
    giveFile(cluster, 1);
    cluster.crash(1);
    expect(await everServes(cluster, [1])).toBe(false);
    const { mode, users } = cluster.image.access;
    expect([mode, isAdministrator(users.get(ADM.name))]).toEqual(["enforce", true]);
    expect(users.get(ADM.name)?.verifiers).toEqual(ADM.verifiers);
    await expect(setMode(cluster, "open")).rejects.toThrow("access.admin.file would end that mode");
    await setMode(cluster, "report");
    await restart(cluster, 1);
    expect(cluster.image.access.mode).toBe("report");
  });

  it("restores its administrator only with recover, and only on a voter", async () => {
    using cluster = await OperatedCluster.found(1, 1, [NO_BALANCE]);
    await enforce(cluster);
    await changeUser(cluster, "bot", { verifiers: ADM.verifiers, granted: [ADMINISTRATION] });
    await changeUser(cluster, "adm", {
      isEnabled: false,
      revokesAll: true,
      removedMechanisms: ["SCRAM-SHA-256"],
    });
    const { revision } = cluster.image.access;
    giveFile(cluster, 1);
    await restart(cluster, 1);
    giveFile(cluster, 2, { recover: true });
    await cluster.start(2);
    expect(cluster.image.access.revision).toBe(revision);
    giveFile(cluster, 1, { recover: true, mode: "report" });
    await restart(cluster, 1);
    await restart(cluster, 1);
    const { access } = cluster.image;
    expect(access).toMatchObject({ mode: "enforce", revision: revision + 1 });
    expect(isAdministrator(access.users.get("adm"))).toBe(true);
    expect(access.users.get("adm")?.verifiers).toEqual(ADM.verifiers);
    expect(countLines(cluster, "restores its administrator")).toBe(2);
  });
});

describe("a starting broker", () => {
  it("remembers enforce and the last revocation without a controller", async () => {
    using cluster = await OperatedCluster.found(3, 1, [NO_BALANCE]);
    await cluster.start(4);
    await enforce(cluster);
    await changeUser(cluster, "bot", {});
    await changeUser(cluster, "bot", { isEnabled: false });
    for (const id of [1, 2, 3, 4]) cluster.crash(id);
    for (const ids of [[1], [2], [3, 4]]) {
      expect(await everServes(cluster, ids, [CALL, callOf("bot")])).toBe(false);
      for (const id of ids) {
        expect(serves(cluster, id, callOf("adm"))).toBe(true);
        cluster.crash(id);
      }
    }
  });

  it("shows no open state when it missed the change, joins, or has lost its directory", async () => {
    using cluster = await OperatedCluster.found(3, 1, [NO_BALANCE]);
    await cluster.pass(2_000);
    cluster.crash(3);
    await enforce(cluster);
    expect(await everServes(cluster, [3, 4])).toBe(false);
    cluster.wipe(2);
    await cluster.pass(10_000);
    await cluster.settled(
      cluster.services.repairs.replace(
        { broker: 2, acceptsLoss: false, isDryRun: false },
        callOf("adm"),
      ),
    );
    expect(await everServes(cluster, [2])).toBe(false);
    expect(cluster.serving).toHaveLength(4);
  });

  it("with an empty directory does not trust a broker that is cut off", async () => {
    using cluster = await OperatedCluster.found(3, 1, [NO_BALANCE]);
    for (const near of [3, 4]) {
      for (const far of [1, 2]) {
        cluster.network.cut(near, far);
        cluster.network.cut(far, near);
      }
    }
    await enforce(cluster);
    cluster.setSeeds(4, [3]);
    expect(await everServes(cluster, [4])).toBe(false);
    expect(await metric(cluster, 3, "age_seconds")).toBeGreaterThan(6);
    expect(await metric(cluster, 2, "age_seconds")).toBeLessThan(3);
  });

  it("of an open cluster serves without a controller", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    await cluster.produce(0, ["a"]);
    for (const id of [1, 2, 3]) cluster.crash(id);
    expect(await everServes(cluster, [1])).toBe(true);
  });
});

it("an exposed broker stays closed when another one opens the cluster", async () => {
  using cluster = await OperatedCluster.found(3, 1, [NO_BALANCE]);
  await enforce(cluster);
  const exposed = cluster.machine(4);
  exposed.settings = [...exposed.settings, "listeners.client.advertised.host=log-4"];
  // It needs no administrator's file, because its cluster has access control.
  expect(await everServes(cluster, [4])).toBe(false);
  expect(serves(cluster, 4, callOf("adm"))).toBe(true);
  await expect(setMode(cluster, "open", 4)).rejects.toThrow("listeners.client (log-4)");
  await setMode(cluster, "open");
  expect([serves(cluster, 1), serves(cluster, 4)]).toEqual([true, false]);
  expect(countLines(cluster, "this broker enforces permissions")).toBe(1);
  await setMode(cluster, "report", 4);
  expect(serves(cluster, 4)).toBe(true);
  expect(countLines(cluster, "INSECURE: the mode is report")).toBe(1);
});

it("a change whose answer is lost with the controller has an unknown outcome", async () => {
  using cluster = await OperatedCluster.found(3, 0);
  cluster.network.tap = (from, to, kind, payload) => {
    if (kind !== PEER_MESSAGE.request || to !== 1) return;
    if (decodeUtf8(decodeRequest(payload).body).includes("change-access"))
      cluster.network.cut(to, from);
  };
  const change = { type: "change-user", name: "bot", expected: "new" } as const;
  const outcome = cluster
    .machine(3)
    .services!.users.change(change, CALL)
    .catch((error: unknown) => error);
  expect(await cluster.until(() => cluster.image.access.users.has("bot"))).toBe(true);
  cluster.crash(1);
  expect(await cluster.settled(outcome)).toMatchObject({ outcomeUnknown: true });
});

it("a broker warns of a weak peer port while the mode is enforce, and counts by no user", async () => {
  using cluster = await OperatedCluster.found(1, 0, [
    "listeners.peer.advertised.host=log-1",
    "insecure=true",
  ]);
  expect(countLines(cluster, "pose as a broker")).toBe(0);
  await enforce(cluster);
  expect(serves(cluster, 1)).toBe(false);
  await cluster.pass(61_000);
  for (const name of [
    "peer_port_weak",
    "users",
    'mode{mode="enforce"}',
    'events_total{event="denied"}',
  ]) {
    expect([name, await metric(cluster, 1, name)]).toEqual([name, 1]);
  }
  expect(await cluster.machine(1).metricsText!()).not.toMatch(/\bada\b/);
  await cluster.settled(
    cluster.services.users.setMode({ mode: "report", trustsPeerNetwork: false }, callOf("adm")),
  );
  await cluster.pass(61_000);
  expect(countLines(cluster, "pose as a broker")).toBe(2);
  expect(await metric(cluster, 1, "peer_port_weak")).toBe(0);
});
