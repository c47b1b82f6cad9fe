import { machineTime, silentLogger } from "@stratalog/base";
import { testRandom } from "@stratalog/base/testing";
import { type AccessControl, createAccessControl } from "../access/access-control.ts";
import type { AccessHost } from "../ports/access-host.ts";
import type { FakeCluster } from "./fake-cluster.ts";

/** A broker that is alone and logs nothing. */
export const fakeAccessHost: AccessHost = {
  logger: silentLogger,
  time: machineTime,
  peerPortWeakness: () => undefined,
  obstacleToOpen: () => undefined,
  spreadMetadata: async () => {},
};

/** Access control over a fake cluster. */
export function fakeAccessControl(
  cluster: FakeCluster,
  host: Partial<AccessHost> = {},
): AccessControl {
  const accessHost = { ...fakeAccessHost, ...host };
  return createAccessControl({
    metadata: cluster,
    controller: cluster,
    random: testRandom,
    accessHost,
  });
}
