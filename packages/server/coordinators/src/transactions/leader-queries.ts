import {
  type BrokerId,
  CodedError,
  type GroupNumber,
  type Timers,
  withTimeout,
} from "@stratalog/base";
import type { Calls } from "@stratalog/raft-host";
import type { Leaders } from "@stratalog/services";
import type { ListCall, Query, Reply } from "./transaction-calls.ts";

export interface LeaderQueriesOptions {
  readonly brokerId: BrokerId;
  readonly calls: Calls;
  readonly leaders: Pick<Leaders, "leaderOf" | "onChange">;
  /** Of the time for waiting on other machines. */
  readonly timers: Timers;
}

interface Asked<Answer> {
  /** The Raft group whose leader was asked. */
  readonly group: GroupNumber;
  readonly leader: BrokerId;
  readonly query: Query;
  readonly answer: PromiseWithResolvers<Answer | undefined>;
}

/** Time for one answer. Its whole list waits for it, so a stuck group must fail soon. */
const ANSWER_MS = 2_000;
const CALL_MS = 3_000;
const QUERIES_PER_CALL_MAX = 1_000;

/**
 * Both ends of a call that goes to the leaders of Raft groups. The queries of a turn leave in one
 * message for each broker; those for this broker are answered at once, without the network.
 */
export class LeaderQueries<Answer> {
  readonly #call: ListCall<Answer>;
  readonly #options: LeaderQueriesOptions;
  readonly #answer: (query: Query) => Promise<Answer | undefined>;
  readonly #unsent = new Map<BrokerId, Asked<Answer>[]>();
  readonly #unanswered = new Set<Asked<Answer>>();

  constructor(
    call: ListCall<Answer>,
    options: LeaderQueriesOptions,
    answer: (query: Query) => Promise<Answer | undefined>,
  ) {
    const limit = { timeoutMs: ANSWER_MS, what: call.method };
    this.#call = call;
    this.#options = options;
    this.#answer = (query) => withTimeout(options.timers, answer(query), limit);
    call.serve(options.calls, (queries) => Promise.all(queries.map((q) => this.#reply(q))));
    options.leaders.onChange(() => this.#giveUpFormerLeaders());
  }

  /** Asks the leader of `group`, once. */
  ask(group: GroupNumber, query: Query): Promise<Answer | undefined> {
    const { brokerId, leaders, timers } = this.#options;
    const leader = leaders.leaderOf(group)?.leader;
    if (leader === brokerId) return this.#answer(query);
    if (leader === undefined) {
      const message = `broker ${brokerId} knows no leader of Raft group ${group}`;
      return Promise.reject(new CodedError("LEADER_NOT_AVAILABLE", message));
    }
    const asked = { group, leader, query, answer: Promise.withResolvers<Answer | undefined>() };
    this.#unanswered.add(asked);
    if (this.#unsent.size === 0) timers.endOfStep(() => this.#flush());
    this.#unsent.getOrInsert(leader, []).push(asked);
    return asked.answer.promise;
  }

  #flush(): void {
    const lists = [...this.#unsent];
    this.#unsent.clear();
    for (const [leader, list] of lists) {
      while (list.length > 0) void this.#send(leader, list.splice(0, QUERIES_PER_CALL_MAX));
    }
  }

  async #send(leader: BrokerId, list: readonly Asked<Answer>[]): Promise<void> {
    const queries = list.map(({ query }) => query);
    const replies = await this.#call
      .ask(this.#options.calls, leader, queries, { timeoutMs: CALL_MS })
      .catch((error: unknown) => queries.map(() => failed(error)));
    for (const [at, asked] of list.entries()) {
      this.#unanswered.delete(asked);
      const reply = replies[at] ?? failed(`${this.#call.method}: a reply is missing`);
      if (reply.type === "answered") asked.answer.resolve(reply.answer);
      else asked.answer.reject(new CodedError(reply.code, reply.message));
    }
  }

  #reply(query: Query): Promise<Reply<Answer>> {
    return this.#answer(query).then((answer) => ({ type: "answered", answer }), failed);
  }

  /** A leader that hangs or is cut off must not hold a transaction up beyond the election. */
  #giveUpFormerLeaders(): void {
    for (const asked of this.#unanswered) {
      if (this.#options.leaders.leaderOf(asked.group)?.leader === asked.leader) continue;
      this.#unanswered.delete(asked);
      const message = `broker ${asked.leader} no longer leads Raft group ${asked.group}`;
      asked.answer.reject(new CodedError("NOT_LEADER", message));
    }
  }
}

function failed(error: unknown): Reply<never> {
  const { code, message } = CodedError.from(error);
  return { type: "failed", code, message };
}
