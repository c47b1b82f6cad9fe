import { brokerId, type ReplicaEpoch } from "@stratalog/base";
import { brokerStateOf, emptyImage, type ReplicaSet } from "@stratalog/metadata";
import { describe, expect, it } from "vitest";
import { nextVoterStep, type VoterInputs } from "./voter-step.ts";

const self = brokerId(1);
const here = (epoch: number) => ({ brokerId: self, replicaEpoch: epoch as ReplicaEpoch });
const other = { ...here(0), brokerId: brokerId(2) };
const LOG = { logEpoch: 0 as ReplicaEpoch };

function changing(replicas: ReplicaSet["replicas"], wanted: ReplicaSet["replicas"]): ReplicaSet {
  return { replicas, wanted: { replicas: wanted, reason: "lost", superseded: [] } };
}

function stepOf(controller: ReplicaSet, inputs: Partial<VoterInputs> = {}, firstEpoch = 0): string {
  const brokerStates = new Map([[self, { ...brokerStateOf(emptyImage(), self), firstEpoch }]]);
  const image = { ...emptyImage(), controller, brokerStates };
  return nextVoterStep({
    self,
    image,
    isCurrent: true,
    isFounder: false,
    logEpoch: undefined,
    ...inputs,
  }).type;
}

describe("a replica of the controller", () => {
  it("begins without metadata only in the directory of a founder", () => {
    expect(stepOf({ replicas: [] }, { isFounder: true })).toBe("run");
    expect(stepOf({ replicas: [] })).toBe("follow");
  });

  it("never gets an empty log once it may have voted", () => {
    expect(stepOf({ replicas: [here(0), other] }, { isFounder: true })).toBe("missing");
    expect(stepOf(changing([other], [here(5)]), {}, 6)).toBe("follow");
    expect(stepOf(changing([other], [here(5)]), { isCurrent: false })).toBe("follow");
    expect(stepOf(changing([other], [here(5)]))).toBe("join");
  });

  it("keeps its log until its removal has settled or it has a successor here", () => {
    expect(stepOf(changing([here(0)], [other]), LOG)).toBe("run");
    expect(stepOf({ replicas: [other] }, LOG)).toBe("delete");
    expect(stepOf(changing([here(0), other], [here(5), other]), LOG)).toBe("delete");
  });
});
