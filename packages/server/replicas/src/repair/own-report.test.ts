import { brokerId, type ReplicaEpoch, replicaNumber } from "@stratalog/base";
import { expect, it } from "vitest";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";
import { ownReport } from "./own-report.ts";

const FOLLOWER = { brokerId: brokerId(2), replicaEpoch: 1 as ReplicaEpoch };

/** What a leader reports whose one follower has 300 of 1,000 committed entries. */
function troubles() {
  const progress = [{ id: replicaNumber(FOLLOWER), match: 300, isLearner: false }];
  const group = {
    group: 0,
    role: "leader",
    hibernation: { isIdleAndInSync: false },
    status: () => ({ commit: 1_000, recentCommitIndex: 900, stoppedReplicas: [], progress }),
  };
  const local = {
    controller: { group },
    logs: { stats: () => ({ isDiskFull: false }) },
    view: { image: { brokers: new Map([[2, { isFenced: false }]]) } },
    isUp: () => true,
  } as unknown as LocalBroker;
  const none = { running: () => [], copies: new Map(), damagedCount: 0, unopened: [] };
  return ownReport(local, none as unknown as ReplicaRegistry, false).troubles;
}

it("a leader reports the lag of a follower that is behind", () => {
  const behind = { group: 0, replica: FOLLOWER, kind: "behind" };
  expect(troubles()).toEqual([{ ...behind, lagEntries: 700 }]);
});
