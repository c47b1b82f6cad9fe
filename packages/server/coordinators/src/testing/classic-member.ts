import { CodedError, type MemberId } from "@stratalog/base";
import type { Base64, JoinAnswer, JoinClassicGroup } from "@stratalog/services";
import type { CoordinatorCluster } from "./coordinator-cluster.ts";

const HEARTBEAT_MS = 3_000;
const RETRY_MS = 100;
const PARTITIONS = 4;

type Joined = Extract<JoinAnswer, { readonly ok: true }>;

/**
 * A test consumer that joins, syncs and sends heartbeats as Kafka's clients do, and looks for the
 * coordinator again when it has moved. As a leader it deals the partitions of "orders" out in turn.
 */
export class ClassicMember {
  readonly #cluster: CoordinatorCluster;
  readonly #groupId: string;
  readonly #process = new AbortController();
  readonly #changes: Partial<JoinClassicGroup>;
  memberId = "" as MemberId;
  generation = -1;
  /** Partitions that it reads; undefined while it has no assignment. */
  owned: readonly number[] | undefined;
  readonly refusals: string[] = [];

  constructor(
    cluster: CoordinatorCluster,
    groupId: string,
    changes: Partial<JoinClassicGroup> = {},
  ) {
    this.#cluster = cluster;
    this.#groupId = groupId;
    this.#changes = changes;
  }

  get committer() {
    return { memberId: this.memberId, generation: this.generation };
  }

  /** Runs until `kill`. */
  async run(): Promise<void> {
    while (!this.#process.signal.aborted) {
      try {
        await this.#member();
      } catch (error) {
        this.refusals.push(CodedError.from(error).code);
      }
      this.owned = undefined;
      await this.#sleep(RETRY_MS);
    }
  }

  /** The process ends, and its connections with it. */
  kill(): void {
    this.owned = undefined;
    this.#process.abort();
  }

  async leave(): Promise<void> {
    this.kill();
    await this.#kafkaGroups.leave(this.#groupId, [{ memberId: this.memberId }]);
  }

  get #kafkaGroups() {
    const found = this.#cluster.brokers.find(({ coordinators }) => {
      return coordinators.leads(this.#groupId);
    });
    if (found === undefined) throw new CodedError("COORDINATOR_NOT_AVAILABLE", "nobody leads");
    return found.coordinators.kafkaGroups;
  }

  async #member(): Promise<void> {
    const joined = await this.#join();
    if (joined === undefined) return;
    const { memberId, leaderId, members, generation } = joined;
    const assignments = (memberId === leaderId ? members : []).map((member, index) => {
      const all = Array.from({ length: PARTITIONS }, (_, partition) => partition);
      const own = all.filter((partition) => partition % members.length === index);
      return { memberId: member.memberId, assignment: own.join() as Base64 };
    });
    const request = { memberId, generation, assignments };
    const synced = await this.#kafkaGroups.sync(this.#groupId, request, this.#process.signal);
    if (!synced.ok) return this.#refused(synced.code);
    this.owned = synced.assignment.split(",").filter(Boolean).map(Number);
    for (;;) {
      await this.#sleep(HEARTBEAT_MS);
      if (this.#process.signal.aborted) return;
      const answer = await this.#kafkaGroups.heartbeat(this.#groupId, this.committer);
      if (!answer.ok) return this.#refused(answer.code);
    }
  }

  async #join(): Promise<Joined | undefined> {
    const request: JoinClassicGroup = {
      clientId: "test",
      clientAddress: "127.0.0.1",
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 60_000,
      protocolType: "consumer",
      protocols: [{ name: "range", metadata: "b3JkZXJz" as Base64 }],
      canJoinTwice: true,
      canSkipAssignment: true,
      ...this.#changes,
      memberId: this.memberId,
    };
    const answer = await this.#kafkaGroups.join(this.#groupId, request, this.#process.signal);
    if (!answer.ok) {
      this.memberId = answer.memberId ?? this.memberId;
      this.#refused(answer.code);
      return undefined;
    }
    this.memberId = answer.memberId;
    this.generation = answer.generation;
    return answer;
  }

  #refused(code: string): void {
    this.refusals.push(code);
    if (code === "UNKNOWN_MEMBER") this.memberId = "" as MemberId;
  }

  #sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#cluster.time.after(durationMs, () => resolve());
    });
  }
}
