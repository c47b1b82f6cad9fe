import { expect, it } from "vitest";
import type { Access } from "../access/access.ts";
import { ANONYMOUS } from "../access/principal.ts";
import type { PendingRule } from "../ports/group-coordinator.ts";
import { FakeCluster } from "../testing/fake-cluster.ts";
import { FakeCoordinator } from "../testing/fake-coordinator.ts";
import { GroupService } from "./group-service.ts";
import { KafkaGroupService } from "./kafka-group-service.ts";

it("gRPC waits for pending offsets, and Kafka's clients may have them withheld", async () => {
  const rules: (PendingRule | undefined)[] = [];
  const stored = { topic: "orders", partition: 0, offset: 5, metadata: "m" };
  const coordinator = Object.assign(new FakeCoordinator(), {
    async fetchOffsets(_groupId: string, _partitions: unknown, rule?: PendingRule) {
      rules.push(rule);
      return [rule === "mark" ? { ...stored, isPending: true } : stored];
    },
  });
  const access = { demand: () => {}, allows: () => true, onChange: () => () => {} };
  const options = { access: access as unknown as Access, coordinator };
  const call = { principal: ANONYMOUS };
  const groups = new GroupService({ ...options, metadata: FakeCluster.formed() });
  await groups.fetchOffsets("billing", "all", call);
  const kafka = new KafkaGroupService(options);
  const query = { groupId: "billing", partitions: "all" } as const;
  expect(await kafka.fetchOffsets(query, call)).toMatchObject({ offsets: [stored] });
  expect(await kafka.fetchOffsets({ ...query, requireStable: true }, call)).toMatchObject({
    offsets: [{ offset: -1, metadata: "", isPending: true }],
  });
  expect(rules).toEqual(["wait", "ignore", "mark"]);
});
