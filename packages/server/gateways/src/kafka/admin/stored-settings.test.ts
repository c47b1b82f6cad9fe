import {
  alterConfigsApi,
  describeConfigsApi,
  incrementalAlterConfigsApi,
  KAFKA_ERRORS,
  listConfigResourcesApi,
} from "@stratalog/kafka-protocol";
import { expect, it } from "vitest";
import { startKafkaPort } from "../../testing/running-kafka-port.ts";
import { type ConfigResource, RESOURCE } from "./setting-codes.ts";

const { NONE, INVALID_CONFIG, INVALID_REQUEST } = KAFKA_ERRORS;
const SESSION = "consumer.session.timeout.ms";
const INTERVAL = "consumer.heartbeat.interval.ms";
const RATE = "follower.replication.throttled.rate";
const group = (resourceName = "shop") => ({ resourceType: RESOURCE.group, resourceName });
const broker = (resourceName = "1") => ({ resourceType: RESOURCE.broker, resourceName });

async function startAdmin() {
  const port = await startKafkaPort();
  const client = await port.connect();
  return {
    port,
    client,
    /** Null resets a setting. */
    edit: async (
      resource: ConfigResource,
      values: Record<string, string | null>,
      validateOnly = false,
    ) => {
      const configs = Object.entries(values).map(([name, value]) => {
        return { name, value, configOperation: value === null ? 1 : 0 };
      });
      const request = { resources: [{ ...resource, configs }], validateOnly };
      return (await client.call(incrementalAlterConfigsApi, 1, request)).responses[0]?.errorCode;
    },
    read: async (resource: ConfigResource, ...configurationKeys: string[]) => {
      const request = { resources: [{ ...resource, configurationKeys }] };
      const { results } = await client.call(describeConfigsApi, 4, request);
      return results[0]?.configs.map(({ value, configSource }) => [value, configSource]);
    },
    [Symbol.asyncDispose]: () => port[Symbol.asyncDispose](),
  };
}

it("a group has the broker's settings until it gets its own, also before it exists", async () => {
  await using admin = await startAdmin();
  expect(await admin.edit(group(), { [SESSION]: "9000" }, true)).toBe(NONE);
  expect(await admin.read(group(), SESSION)).toEqual([["45000", 5]]);
  expect(await admin.edit(group(), { [SESSION]: "9000" })).toBe(NONE);
  expect(await admin.read(group(), SESSION)).toEqual([["9000", 8]]);
  const resources = [{ ...group(), configs: [{ name: INTERVAL, value: "700" }] }];
  await admin.client.call(alterConfigsApi, 2, { resources, validateOnly: false });
  expect((await admin.read(group(), INTERVAL, SESSION))?.flat()).toEqual(["700", 8, "45000", 5]);
});

it.each([
  [group(), { [SESSION]: "5000" }, INVALID_CONFIG, "must be larger than"],
  [group(), { [SESSION]: "soon" }, INVALID_CONFIG, "an integer"],
  [group(), { "streams.num.standby.replicas": "1" }, INVALID_CONFIG, "has no setting"],
  [group(""), { [SESSION]: "9000" }, INVALID_REQUEST, "name"],
  [broker(), { [RATE]: "5", "num.partitions": "5" }, INVALID_REQUEST, "configuration file"],
  [broker("9"), { [RATE]: "5" }, INVALID_REQUEST, "no broker 9"],
  [broker("01"), { [RATE]: "5" }, INVALID_REQUEST, "by its id"],
  [{ resourceType: 8, resourceName: "1" }, { root: "INFO" }, INVALID_REQUEST, "type 8"],
])("%j with %j is refused whole, and logged", async (resource, values, errorCode, reason) => {
  await using admin = await startAdmin();
  const { image } = admin.port.cluster;
  expect(await admin.edit(resource, values)).toBe(errorCode);
  expect(admin.port.cluster.image).toBe(image);
  expect(admin.port.warnings).toMatchObject([{ reason: expect.stringContaining(reason) }]);
});

it("a broker's throttle overrides that of all brokers, and is described while it is set", async () => {
  await using admin = await startAdmin();
  await admin.edit(broker(""), { [RATE]: "300" });
  await admin.edit(broker(), { [RATE]: "100" });
  expect(await admin.read(broker(), RATE)).toEqual([["100", 2]]);
  await admin.edit(broker(), { [RATE]: null });
  expect(await admin.read(broker(), RATE)).toEqual([["300", 3]]);
  await admin.edit(broker(""), { [RATE]: null });
  expect(await admin.read(broker(), RATE)).toEqual([]);
});

it("a broker loses a setting that it does not have", async () => {
  await using admin = await startAdmin();
  expect(await admin.edit(broker(), { [RATE]: null, "log.cleaner.threads": null })).toBe(NONE);
  expect(await admin.edit(broker(), { [RATE]: "100" })).toBe(NONE);
});

it("an empty list of names gets all settings, and a broker's have its address", async () => {
  await using admin = await startAdmin();
  const topic = { resourceType: RESOURCE.topic, resourceName: "orders" };
  expect((await admin.read(topic))?.length).toBeGreaterThan(30);
  expect(await admin.read(broker(), "advertised.listeners")).toEqual([
    ["CLIENT://b1.test:9010", 4],
  ]);
});

it("groups with settings are listed, and with no types named also topics and brokers", async () => {
  await using admin = await startAdmin();
  await admin.edit(group(), { [SESSION]: "9000" });
  const list = async (...resourceTypes: number[]) => {
    const answer = await admin.client.call(listConfigResourcesApi, 1, { resourceTypes });
    return answer.configResources.map(({ resourceName }) => resourceName);
  };
  expect(await list(RESOURCE.group)).toEqual(["shop"]);
  expect(await list()).toEqual(["orders", "1", "2", "3", "shop"]);
});
