import type { PartitionReplica } from "@stratalog/partition";
import { decodePartitionSnapshot } from "@stratalog/partition/testing";
import { QUEUES_PART } from "@stratalog/queues";
import { type QueueSet, restoreQueues, RUN_STATES } from "@stratalog/queues/testing";
import { must } from "@stratalog/simulator";
import type { JobLedger } from "./job-ledger.ts";
import { digestOfJob } from "./ledger-queue.ts";
import { offsetsOf } from "./lock-ledger.ts";

/** Compares the state that a replica would hand over with the ledger's, and with other replicas'. */
export class ReplicaStates {
  readonly #jobs: JobLedger;
  /** By the index of the last command. */
  readonly #texts = new Map<number, string>();

  constructor(jobs: JobLedger) {
    this.#jobs = jobs;
  }

  /** Returns the replica's queues, if it has any state. */
  check(replica: PartitionReplica): QueueSet | undefined {
    const end = { index: replica.appliedIndex, nextOffset: replica.highWatermark };
    const bytes = replica.snapshotAt(end);
    if (bytes === undefined) return undefined;
    const snapshot = decodePartitionSnapshot(bytes);
    must(typeof snapshot === "object", "a snapshot can be read");
    const part = snapshot.parts?.get(QUEUES_PART);
    const set = part && restoreQueues(part.chunks);
    const index = part?.index ?? end.index;
    const expected = this.#jobs.stateAt(index);
    const isFold = (set && digestsOf(set)) === expected?.digests;
    must(isFold, `a replica's queues are the fold of its log: index ${index}`);
    if (set === undefined || expected === undefined) return set;
    const text = textOf(set);
    const isEqual = text === (this.#texts.get(expected.index) ?? text);
    must(isEqual, `replicas are equal at equal index: ${index}`);
    this.#texts.set(expected.index, text);
    this.#jobs.coverage.add("states compared");
    return set;
  }
}

function digestsOf({ queues }: QueueSet): string {
  const digests = [...queues].map(([number, { jobs, lostCount }]) => {
    let digest = lostCount;
    for (const run of jobs.runs(RUN_STATES)) {
      const { failedCount, suspicion, stamp: token } = run;
      const state = run.state === "folded" ? "delayed" : run.state;
      for (const offset of offsetsOf(run)) {
        digest = digestOfJob(digest, { offset, state, failedCount, suspicion, token });
      }
    }
    return `${number}:${digest}`;
  });
  return digests.join();
}

/** Everything but the spread of runs over blocks, which may differ. */
function textOf({ queues, lastNumber, lastToken }: QueueSet): string {
  const states = [...queues.values()].map(({ scannedTo, jobs, locks, cancelled, failures }) => {
    const runs = [...jobs.runs(RUN_STATES)].map((run) => Object.values(run));
    return [scannedTo, runs, [...locks], [...cancelled], failures.chunk.join()];
  });
  return JSON.stringify([lastNumber, lastToken, states]);
}
