import type { Clock, Logger, Timers } from "@stratalog/base";
import {
  emptyGroups,
  type GroupCommand,
  type GroupContext,
  type GroupRecord,
  type GroupResponse,
  groupsFormat,
  type GroupsState,
  handleGroupCommand,
  replayGroups,
  type TopicsView,
} from "@stratalog/groups";
import { isRestoring, isResultsTopic, type MetadataImage, topicByName } from "@stratalog/metadata";
import type { ReplicatedStateMachine, StateMachineDefinition } from "@stratalog/state-machine";
import { matchesPattern } from "./topic-pattern.ts";

/** The state machine of a coordinator's groups. */
export type GroupsDefinition = StateMachineDefinition<
  GroupsState,
  GroupCommand,
  GroupRecord,
  GroupResponse
>;

/** One replica of the state machine. */
export type GroupsReplica = ReplicatedStateMachine<
  GroupsState,
  GroupCommand,
  GroupRecord,
  GroupResponse
>;

/** What is needed to time the members of a replica's groups while it leads. */
export interface LeaderContext {
  readonly replica: GroupsReplica;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * The state machine of one partition of the groups' topic. `topics` is the leader's view when it
 * handles a command.
 */
export function groupsMachine(
  name: string,
  topics: TopicsView,
  questions: Omit<GroupContext, "nowMs" | "topics">,
): GroupsDefinition {
  return {
    name,
    initialState: emptyGroups,
    handle: (state, command, { nowMs }) =>
      handleGroupCommand(state, command, { nowMs, topics, ...questions }),
    replay: replayGroups,
    ...groupsFormat,
  };
}

/** Topics that groups may read, from the broker's copy of the metadata. */
export function topicsView(metadata: { readonly image: MetadataImage }): TopicsView {
  // Caches the sorted names until the metadata has another map of topics.
  let named:
    | { readonly topics: MetadataImage["topics"]; readonly names: readonly string[] }
    | undefined;
  const names = (): readonly string[] => {
    const { topics } = metadata.image;
    if (named?.topics !== topics) {
      const readable = [...topics.values()].filter(
        ({ kind, name }) => kind === "clients" && !isResultsTopic(name),
      );
      named = { topics, names: readable.map(({ name }) => name).toSorted() };
    }
    return named.names;
  };
  return {
    matches: matchesPattern,
    isRestorable: (topicId) => metadata.image.deletedTopics.has(topicId),
    namesWithPrefix: (prefix) => names().filter((name) => name.startsWith(prefix)),
    byName(name) {
      const topic = topicByName(metadata.image, name);
      if (topic?.kind !== "clients" || isResultsTopic(name)) return undefined;
      const { topicId, partitions, config } = topic;
      return { topicId, partitionCount: partitions.length, isRestoring: isRestoring(config) };
    },
  };
}
