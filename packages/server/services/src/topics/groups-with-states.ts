import { type Backoff, type Clock, CodedError, retry, type Timers } from "@stratalog/base";
import { GROUPS_TOPIC } from "@stratalog/groups";
import { topicByName, type TopicImage } from "@stratalog/metadata";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import type { ClusterMetadata, Leaders } from "../ports/cluster.ts";
import type { GroupStates } from "../ports/group-states.ts";

const BACKOFF: Backoff = { firstMs: 10, maxMs: 200 };
/** A leader that is silent for longer may have a successor. */
const ANSWER_MS = 2_000;

/** What a broker needs to ask the coordinators about states. */
export interface StatesSources {
  readonly access: Access;
  readonly metadata: Pick<ClusterMetadata, "image">;
  readonly leaders: Pick<Leaders, "leaderOf">;
  readonly groupStates: GroupStates;
  readonly clock: Clock;
  readonly timers: Timers;
}

/**
 * The groups that keep states of a topic, or with `isStore` only those that store them in it. Asks
 * the coordinators until `deadlineMs`.
 */
export function groupsWithStates(
  { metadata, leaders, groupStates, clock, timers }: StatesSources,
  { name, topicId }: TopicImage,
  { deadlineMs, isStore }: { readonly deadlineMs: number; readonly isStore: boolean },
): Promise<readonly string[]> {
  const ask = async (): Promise<readonly string[]> => {
    const timeoutMs = Math.ceil(Math.max(1, Math.min(ANSWER_MS, deadlineMs - clock.monotonicMs())));
    const all = topicByName(metadata.image, GROUPS_TOPIC)?.partitions ?? [];
    const byLeader = Map.groupBy(all, ({ group }) => leaders.leaderOf(group)?.leader);
    const answers = await Promise.all(
      Array.from(byLeader, async ([leader, led]) => {
        if (leader === undefined) return undefined;
        const query = { topicId, isStore, partitions: led.map(({ partition }) => partition) };
        return await groupStates.findGroups(leader, query, { timeoutMs }).catch(() => undefined);
      }),
    );
    const groups = answers.flatMap((answer) => answer ?? []);
    if (groups.length > 0 || !answers.includes(undefined)) return groups;
    const message = `cannot tell whether a group keeps states of topic ${name}, because a coordinator is down`;
    throw new CodedError("COORDINATOR_NOT_AVAILABLE", message, { details: { topic: name } });
  };
  const deadline = { clock, atMs: deadlineMs };
  return retry(ask, { timers, backoff: BACKOFF, deadline, shouldRetry: () => true });
}

/** One of the groups for a message, by name if the caller may know it. */
export function groupText(access: Access, principal: Principal, groups: readonly string[]): string {
  const shown = groups.find((group) => access.allows(principal, "describeGroup", group));
  return shown === undefined ? "a group" : `group ${shown}`;
}
