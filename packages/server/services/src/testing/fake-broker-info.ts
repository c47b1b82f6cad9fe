import type { LocalBrokerInfo } from "../ports/broker-info.ts";

/** A broker with two settings and an empty disk. */
export const fakeBrokerInfo: LocalBrokerInfo = {
  settings: [
    { name: "num.partitions", value: "4", isChanged: true },
    { name: "default.replication.factor", value: null, isChanged: false },
  ],
  allSettings: [],
  consoleUrl: undefined,
  directory: "/data",
  uptimeMs: () => 0,
  space: () => Promise.resolve({ totalBytes: 1_000, freeBytes: 600 }),
};
