// The broker's own check, which protects a client that has not noticed a change of its address.
import { machineTime, silentLogger } from "@stratalog/base";
import { serviceDefinition } from "@stratalog/protocol";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { grpcTransport } from "../../../packages/client/src/grpc/grpc-connection.ts";
import { METHOD_OPERATIONS } from "../../../packages/server/gateways/src/grpc/methods/method-operations.ts";
import { type EnforcedCluster, startEnforced } from "../../kit/clusters/enforced-cluster.ts";

const limits = { timeoutMs: 30_000 };
let rig: EnforcedCluster;
let ids: { clusterId: string; brokerId: number };

beforeAll(async () => {
  rig = await startEnforced();
  ids = { clusterId: (await rig.root.admin().describeCluster()).clusterId, brokerId: 1 };
});

afterAll(() => rig.stop());

function connectionFor(clusterId: string | undefined) {
  const transport = grpcTransport({ ...machineTime, logger: silentLogger });
  const connection = transport.connect(rig.cluster.addresses[0], { clusterId });
  onTestFinished(() => connection.close());
  return connection;
}

it.each(Object.keys(METHOD_OPERATIONS))(
  "%s refuses each call for another cluster",
  async (service) => {
    const connection = connectionFor("another");
    for (const { originalName: method, requestStream } of Object.values(
      serviceDefinition(service),
    )) {
      const error = await (requestStream
        ? new Promise((onEnd) => void connection.open(service, method, { onMessage() {}, onEnd }))
        : connection.call(service, method, {}, limits).catch((thrown) => thrown));
      expect(error, method).toMatchObject({ code: "CLUSTER_ID_MISMATCH", details: ids });
    }
  },
);

it("an anonymous caller learns both ids, and no addresses", async () => {
  const ask = (request: object) =>
    connectionFor(undefined).call("MetadataService", "getMetadata", request, limits);
  expect(await ask({ identityOnly: true, allTopics: true })).toMatchObject({
    ...ids,
    brokers: [],
    topics: [],
  });
  expect((await rig.access.describeActivity()).refusals).toEqual([]);
  await expect(ask({})).rejects.toMatchObject({ code: "AUTHENTICATION_FAILED", details: ids });
});
