/**
 * Measures how soon a revocation ends streams, members and connections on three broker processes:
 * `npm run lab -- revocation`. Times count from the start of the administrator's call. Exits with 1
 * when one is above a second.
 */
import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { grantsOf } from "@stratalog/services/testing";
import { toolOptions } from "../../scripts/tool-options.ts";
import { Visitor } from "../../test/kit/access-matrix/visitor.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { idleConnections, kafkaFetches, kafkaMembers, sdkConsumers, TOPIC } from "./open-work.ts";

const options = toolOptions({ "bar-ms": 1_000 });
const GIVE_UP_MS = 5_000;
const SETTLE_MS = 500;
const POLL_MS = 10;

const settings = { "group.initial.rebalance.delay.ms": 0 };
await using cluster = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });
const shared = { brokers: cluster.addresses, logger: silentLogger };
const ports = cluster.brokers.map(({ plan }) => ({
  client: plan.clientPort,
  http: plan.httpPort,
  kafka: Number(plan.settings["listeners.kafka.port"]),
}));
const password = "correct horse";
await using first = connect(shared);
await first.admin().createTopic({ name: TOPIC, partitions: 3 });
await first.access().init({ name: "adm", password });
await using root = connect({ ...shared, auth: { user: "adm", password } });
const access = root.access();
await access.setMode("enforce");

async function untilMembers(group: string, count: number): Promise<void> {
  for (let waitedMs = 0; waitedMs < GIVE_UP_MS; waitedMs += POLL_MS) {
    const found = await root.admin().listGroups();
    if ((found.find((one) => one.groupId === group)?.memberCount ?? 0) === count) return;
    await delay(POLL_MS);
  }
  throw new Error(`group ${group} does not come to ${count} members`);
}

/** Opens work as a new user, revokes, and returns the milliseconds until each kind had ended. */
async function measure(user: "disabled" | "token" | "rights"): Promise<Record<string, number>> {
  await access.createUser({ name: user, grants: grantsOf("read topic *", "read group *") });
  const { token, id } = await access.createToken({ user });
  const visitAll = (): Visitor[] => ports.map((one) => new Visitor(one, token));
  await using client = connect({ ...shared, auth: { token } });
  const groups = { sdk: `${user}-sdk`, classic: `${user}-classic`, consumer: `${user}-consumer` };
  const ends: Record<string, readonly Promise<unknown>[]> = {
    "gRPC consumers": sdkConsumers(client, groups.sdk),
  };
  await untilMembers(groups.sdk, 1);
  await kafkaMembers(visitAll(), groups);
  ends["Kafka fetches"] = await kafkaFetches(visitAll);
  // A user without rights may stay connected.
  if (user !== "rights") ends["connections"] = await idleConnections(visitAll());
  for (const group of Object.values(groups)) await untilMembers(group, 1);
  assert.equal(
    await Promise.race([...Object.values(ends).flat(), delay(SETTLE_MS, "open")]),
    "open",
  );

  const startMs = performance.now();
  const revoke = {
    disabled: () => access.disableUser(user),
    token: () => access.revokeToken(id),
    rights: () => access.revoke(user, "all"),
  };
  ends["the call"] = [revoke[user]()];
  for (const [kind, group] of Object.entries(groups))
    ends[`${kind} member`] = [untilMembers(group, 0)];
  const times = Object.entries(ends).map(async ([kind, all]) => {
    await Promise.race([Promise.all(all), delay(GIVE_UP_MS, undefined, { ref: false })]);
    return [kind, Math.round(performance.now() - startMs)] as const;
  });
  return Object.fromEntries(await Promise.all(times));
}

const table = {
  "user disabled": await measure("disabled"),
  "token revoked": await measure("token"),
  "rights taken": await measure("rights"),
};
console.table(table);
const longestMs = Math.max(...Object.values(table).flatMap((row) => Object.values(row)));
console.log(`longest: ${longestMs} ms`);
process.exitCode = longestMs <= options["bar-ms"] ? 0 : 1;
