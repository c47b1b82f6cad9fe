import { shape } from "@stratalog/base";
import { type Calls, declareCall, jsonBody } from "@stratalog/raft-host";
import type { GroupStates } from "@stratalog/services";
import type { GroupCoordinators } from "./group-coordinators.ts";

/** An answer names at most this many groups, because one is enough for a refusal. */
const GROUPS_MAX = 100;

/** Brokers serve it from 0.12.0 on, so it is asked only from `MOVED_KEYS_LEVEL` on. */
const WITH_STATES = declareCall({
  method: "groups.withStates",
  callers: "members",
  request: jsonBody(
    shape.object({
      topicId: shape.text,
      isStore: shape.flag,
      partitions: shape.list(shape.integer(0)),
    }),
  ),
  answer: jsonBody(shape.object({ groupIds: shape.list(shape.text) })),
});

/** Asks any broker, this one too, which of its groups keep states of a topic. */
export function groupStates(calls: Calls): GroupStates {
  return {
    async findGroups(leader, query, options) {
      return (await WITH_STATES.ask(calls, leader, query, options)).groupIds;
    },
  };
}

/** Begins to answer that question for the groups of this broker. */
export function serveGroupStates(calls: Calls, coordinators: GroupCoordinators): void {
  WITH_STATES.serve(calls, async (query) => {
    return { groupIds: (await coordinators.groupsWithStates(query)).slice(0, GROUPS_MAX) };
  });
}
