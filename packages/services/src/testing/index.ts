export { fakeBrokerFacts } from "./fake-broker-facts.ts";
export { FakeCluster } from "./fake-cluster.ts";
export { FakeCoordinator } from "./fake-coordinator.ts";
export { fakePolledGroups, type PolledCall } from "./fake-polled-groups.ts";
export { FakeDrains } from "./fake-drains.ts";
export { FakeRepairs } from "./fake-repairs.ts";
export { FakeUpgrade } from "./fake-upgrade.ts";
export { noServiceMetrics } from "./no-service-metrics.ts";
export type { ServicesOptions } from "../services.ts";
