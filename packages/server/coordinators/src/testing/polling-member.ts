import type { MemberPoll, TopicPartitionList } from "@stratalog/services";
import type { CoordinatorCluster } from "./coordinator-cluster.ts";

/** Fields of the first heartbeat; undefined: it lacks the field. */
type Changes = { readonly [Name in keyof MemberPoll]?: MemberPoll[Name] | undefined };

/**
 * A test consumer that gets its partitions with heartbeats, and gives them up and takes them at
 * once. Like Kafka's clients it sends only what has changed, and everything after a lost answer.
 */
export class PollingMember {
  readonly memberId: string;
  readonly #cluster: CoordinatorCluster;
  readonly #groupId: string;
  #changes: Changes;
  memberEpoch = 0;
  #owned: readonly TopicPartitionList[] = [];
  /** The partitions changed since the last heartbeat. */
  #isChanged = true;
  #changed: Changes | undefined;
  #isAnswerLost = false;
  readonly refusals: string[] = [];

  constructor(cluster: CoordinatorCluster, groupId: string, number: number, changes: Changes = {}) {
    this.#cluster = cluster;
    this.#groupId = groupId;
    this.#changes = changes;
    // Kafka's clients send 16 bytes as Base64.
    this.memberId = `poll_${number}-XXXXXXXXXXXXXXX`;
  }

  get owned(): readonly number[] {
    return this.#owned.flatMap(({ partitions }) => partitions);
  }

  get committer() {
    return { memberId: this.memberId as never, generation: this.memberEpoch };
  }

  /** Changes the subscription with the next heartbeat. */
  change(changes: Changes): void {
    this.#changes = { ...this.#changes, ...changes };
    this.#changed = changes;
  }

  /** Sends one heartbeat; the first one joins. With "unheard" its answer is lost. */
  async poll(step?: "leave" | "pause" | "unheard"): Promise<void> {
    const found = this.#cluster.brokers.find(({ coordinators }) => {
      return coordinators.leads(this.#groupId);
    });
    const isFirst = this.memberEpoch === 0;
    const isFull = isFirst || this.#isAnswerLost;
    const plainStep = isFirst ? "join" : this.memberEpoch;
    const answer = found!.coordinators.kafkaGroups.poll({
      groupId: this.#groupId,
      memberId: this.memberId,
      clientId: "polling",
      clientAddress: "127.0.0.1",
      step: step === undefined || step === "unheard" ? plainStep : step,
      ...withoutAbsent(isFull ? { topics: ["orders"], ...this.#changes } : (this.#changed ?? {})),
      ...(isFull || this.#isChanged ? { owned: this.#owned } : {}),
    });
    answer.catch(() => {});
    await this.#cluster.run(20);
    const heard = await answer;
    this.#isChanged = false;
    this.#changed = undefined;
    this.#isAnswerLost = step === "unheard";
    if (this.#isAnswerLost) return;
    if (!heard.ok) {
      this.refusals.push(heard.code);
      this.memberEpoch = 0;
      this.#owned = [];
      this.#isChanged = true;
      return;
    }
    this.memberEpoch = Math.max(0, heard.memberEpoch);
    if (heard.assigned === undefined) return;
    this.#isChanged = JSON.stringify(heard.assigned) !== JSON.stringify(this.#owned);
    this.#owned = heard.assigned;
  }
}

function withoutAbsent(changes: Changes): Partial<MemberPoll> {
  const given = Object.entries(changes).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given);
}
