import type { CodedError } from "@stratalog/base";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import type {
  CoordinatorMessage,
  GroupCoordinator,
  MemberJoin,
  MemberMessage,
  MemberSession,
} from "../ports/group-coordinator.ts";

export interface GuardedSessionOptions {
  readonly access: Access;
  readonly principal: Principal;
  readonly coordinator: GroupCoordinator;
  readonly send: (message: CoordinatorMessage) => void;
}

/**
 * A member's session that checks the rights of its user: at the join, at each commit, and after
 * every change of access.
 */
export class GuardedSession implements MemberSession {
  readonly #options: GuardedSessionOptions;
  readonly #session: MemberSession;
  readonly #stopListening: () => void;
  readonly #stopWatching: () => void;
  #join: MemberJoin | undefined;
  /** Set while a member is removed for a lost right; the coordinator's answer is not for it. */
  #isExpelled = false;

  constructor(options: GuardedSessionOptions) {
    this.#options = options;
    this.#session = options.coordinator.openSession((message) => {
      if (!this.#isExpelled) options.send(message);
    });
    // The gateway reports the end of a login, by ending the stream. This watch is registered
    // first, so that `#recheck` does not report it as a lost right.
    this.#stopWatching = options.access.watch(options.principal, {
      onRevoked: () => this.#expel(),
      onExpired: () => {},
    });
    this.#stopListening = options.access.onChange(() => this.#recheck());
  }

  /** Throws the refusal of a join. */
  handle(message: MemberMessage): void {
    if (this.#isExpelled) return;
    if (message.type === "join") {
      const error = this.#refusalOf(message);
      if (error !== undefined) throw error;
      this.#join = message;
    } else if (message.type === "commit") {
      const error = this.#refusalOfTopics(message.offsets.map(({ topic }) => topic));
      if (error !== undefined) {
        this.#options.send({ type: "committed", correlation: message.correlation, error });
        return;
      }
    }
    this.#session.handle(message);
  }

  close(): void {
    this.#stopWatching();
    this.#stopListening();
    this.#session.close();
  }

  #recheck(): void {
    const error = this.#isExpelled ? undefined : this.#join && this.#refusalOf(this.#join);
    if (error === undefined) return;
    this.#expel();
    this.#options.send({ type: "fenced", error });
  }

  /** A member that has lost a right or its login leaves at once: others get its partitions. */
  #expel(): void {
    if (this.#isExpelled) return;
    this.#isExpelled = true;
    if (this.#join !== undefined) this.#session.handle({ type: "leave", keepStatic: false });
  }

  /** A prefix needs a right that covers all of it: leaving topics out would lose records silently. */
  #refusalOf({ groupId, topics, topicPrefixes = [] }: MemberJoin): CodedError | undefined {
    const { access, principal } = this.#options;
    const patterns = [...topics, ...topicPrefixes.map((prefix) => `${prefix}*`)];
    return access.refusal(principal, "joinGroup", groupId) ?? this.#refusalOfTopics(patterns);
  }

  #refusalOfTopics(topics: readonly string[]): CodedError | undefined {
    const { access, principal } = this.#options;
    for (const topic of new Set(topics)) {
      const error = access.refusal(principal, "fetch", topic);
      if (error !== undefined) return error;
    }
    return undefined;
  }
}
