import { groupNumber } from "@stratalog/base";
import { expect, test } from "vitest";
import { StoreFixture } from "../../testing/store-fixture.ts";

const MIB = 1024 * 1024;

test("the logs of the controller and the coordinators roll at 16 MiB, whatever topics use", async () => {
  const { store } = await StoreFixture.open({ segmentBytes: 1024 * MIB });
  const sizes: number[] = [];
  for (const [at, kind] of (["controller", "coordinator", "partition"] as const).entries()) {
    const log = await store.createGroup({ group: groupNumber(at), kind, replicaEpoch: 1 });
    sizes.push(log.segmentBytes / MIB);
  }
  await store.close();
  expect(sizes).toEqual([16, 16, 1024]);
});
