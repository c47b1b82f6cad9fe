import { must } from "../raft/violation.ts";
import { describeConfiguration, membersOf } from "./configuration-model.ts";
import type { CoreGroup } from "./core-group.ts";
import type { CoreWork } from "./core-work.ts";
import type { BagOptions } from "./message-bag.ts";

/** Equal latencies, so that messages keep their order like on connections. */
const CALM_NETWORK: BagOptions = {
  latencyMs: [1, 1],
  lateMs: 0,
  latePercent: 0,
  lossPercent: 0,
  duplicatePercent: 0,
};
const CALM_DISK = { least: 0.05, most: 1 };
/**
 * Time limit for progress after the repair: this many election timeouts, plus `CATCH_UP_MS` for
 * each entry that a replica misses. A log may be sent entry by entry, each after a read from disk.
 */
const PROGRESS_TIMEOUTS = 15;
const CATCH_UP_MS = 15;
/** Interval between two checks for progress. */
const CHECK_MS = 20;

/**
 * The last phase of a run, which repairs all faults. Then a leader must exist, and an entry that it
 * accepts must reach every member in time. Replicas outside of the newest configuration are
 * stopped, as a host would do.
 */
export class CoreSettling {
  readonly #group: CoreGroup;
  readonly #work: CoreWork;
  /** The proposed entry that every member must apply. */
  #goal: { readonly index: number; readonly term: number } | undefined;
  #isReached = false;

  constructor(group: CoreGroup, work: CoreWork) {
    this.#group = group;
    this.#work = work;
  }

  /** Throws a violation when there is no progress; returns how long it took. */
  run(): number {
    const { kernel, bag, shape, replicas } = this.#group;
    const startMs = kernel.monotonicMs();
    this.#group.note("calm", "", []);
    bag.heal();
    bag.setOptions(CALM_NETWORK);
    this.#group.diskLatencyMs = CALM_DISK;
    for (const replica of replicas) {
      replica.node.resume();
      replica.boot();
    }
    this.#scheduleCheck();
    const timeoutMs = 2 * (shape.raft.electionTicks ?? 10) * shape.tickMs;
    const longest = Math.max(...replicas.map(({ disk }) => disk.handed.lastIndex));
    const missing = longest - Math.min(...replicas.map(({ application }) => application.index));
    const limitMs = PROGRESS_TIMEOUTS * timeoutMs + CATCH_UP_MS * missing;
    const isReached = kernel.runSynchronously(limitMs, () => this.#isReached);
    must(isReached, `progress: the group makes no progress without faults\n${this.#describe()}`);

    return kernel.monotonicMs() - startMs;
  }

  #scheduleCheck(): void {
    this.#group.kernel.schedule(CHECK_MS, () => {
      this.#isReached = this.#checkProgress();
      this.#scheduleCheck();
    });
  }

  /**
   * Whether every member has applied the goal, and no configuration change is half done. If not,
   * helps the group along as an operator would.
   */
  #checkProgress(): boolean {
    const group = this.#group;
    group.retire();
    const { confState } = group.ledger.configuration;
    const goal = this.#goal;
    if (goal !== undefined && group.ledger.term(goal.index) === goal.term) {
      const isJoint = confState.votersOutgoing.length > 0;
      const members = [...membersOf(confState)];
      const isCaughtUp = members.every((id) => {
        return (group.get(id)?.application.index ?? 0) >= goal.index;
      });
      if (isCaughtUp && !isJoint) return true;
    }
    const { leader } = group;
    if (leader === undefined) return false;
    if (confState.votersOutgoing.length > 0 && !confState.autoLeave) {
      this.#work.leaveJoint(leader);
    }
    if (!confState.voters.includes(leader.id)) {
      // Without stepDownOnRemoval a removed leader must be asked to transfer its leadership.
      leader.input((raft) => raft.transferLeadership(confState.voters[0] ?? 0));
      return false;
    }
    // A follower accepts only a snapshot that lists it as a member, so the leader saves a new one.
    leader.disk.save(leader.application.capture(), () => {});
    // During a leadership transfer a leader cannot propose to leave a joint configuration. It tries
    // again when it next applies an entry, so it needs a new one.
    const isStuck = confState.autoLeave && leader.application.index >= (goal?.index ?? 0);
    if (goal === undefined || goal.term !== leader.raft.term || isStuck) {
      this.#goal = this.#work.propose(leader);
    }
    return false;
  }

  #describe(): string {
    const { index, confState } = this.#group.ledger.configuration;
    const lines = this.#group.replicas.map(({ raft, application, disk, node }) => {
      const { durable, handed } = disk;
      const log = `durable ${durable.firstIndex}-${durable.lastIndex} of ${handed.lastIndex}`;
      const status = JSON.stringify(raft.status());
      return `${node.state} applied ${application.index} ${log} ${status}`;
    });
    return [`${describeConfiguration(confState)} since ${index}`, ...lines].join("\n");
  }
}
