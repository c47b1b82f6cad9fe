import { refusalError, type Timers } from "@stratalog/base";
import {
  batchLength,
  type MemberCommand,
  type MemberOutcomes,
  type MemberResponse,
} from "@stratalog/groups";
import { RequestCoalescer } from "./request-coalescer.ts";
import type { GroupsReplica } from "./groups-machine.ts";

/** Submits the commands of each group's members in order, and in batches that share a rebalance. */
export class MemberCommands {
  readonly #coalescer: RequestCoalescer<MemberCommand, MemberOutcomes[number]>;

  constructor(machine: GroupsReplica, timers: Timers) {
    this.#coalescer = new RequestCoalescer(timers, async (groupId, waiting) => {
      const commands = waiting.slice(0, batchLength(waiting));
      const before = machine.state.groups.get(groupId)?.members;
      const answer = await machine.submit({ type: "member-batch", groupId, commands });
      const after = machine.state.groups.get(groupId)?.members;
      // Most reports only confirm an assignment, which visits no other member.
      const isCheap = after === before && commands.every(({ type }) => type === "report");
      // The answer's type follows from the command's.
      return { results: answer as MemberOutcomes, memberCount: isCheap ? 0 : (after?.size ?? 0) };
    });
  }

  async submit(command: MemberCommand): Promise<MemberResponse> {
    const outcome = await this.#coalescer.add(command.groupId, command);
    if (!outcome.ok) throw refusalError(outcome);
    return outcome.response;
  }
}
