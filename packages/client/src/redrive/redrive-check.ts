import { CodedError } from "@stratalog/base";
import type { DeadLetter } from "../groups/core/dead-letter.ts";

const NAMES_MAX = 10;

/** The part of a group's description that tells which topics it reads. */
export interface GroupReading {
  readonly groupId: string;
  readonly offsets: readonly { readonly topic: string }[];
  readonly members: readonly {
    readonly topics: readonly string[];
    readonly target: readonly { readonly topic: string }[];
  }[];
}

/** How a redrive looks at its cluster. */
export interface RedriveLookUps {
  hasKeyIndex(topic: string): Promise<boolean>;
  queuesOn(topic: string): Promise<readonly { readonly name: string }[]>;
  /** All groups, or undefined if the user's permissions may hide some groups or queues. */
  groups(): Promise<readonly GroupReading[] | undefined>;
}

/**
 * A dead letter belongs to the group whose handler failed, but every reader of its topic would get
 * the copy that a redrive sends back. One check serves one redrive, and remembers what it has seen.
 */
export class RedriveCheck {
  readonly #lookUps: RedriveLookUps;
  readonly #accepted = new Set<string>();
  #groups: readonly GroupReading[] | undefined;

  constructor(lookUps: RedriveLookUps) {
    this.#lookUps = lookUps;
  }

  /** Rejects with INVALID_REQUEST if anything but the letter's group would get the copy. */
  async demandOnlyReader({ topic, group }: Pick<DeadLetter, "topic" | "group">): Promise<void> {
    const key = JSON.stringify([topic, group]);
    if (this.#accepted.has(key)) return;
    const obstacle = await this.#obstacle(topic, group);
    if (obstacle !== undefined) {
      const message =
        `${obstacle}. Handle the dead letters with a consumer of the dead-letter topic, or give ` +
        'every reader a copy with "strata dlq redrive --all-readers"';
      throw new CodedError("INVALID_REQUEST", message, { details: { topic } });
    }
    this.#accepted.add(key);
  }

  async #obstacle(topic: string, group: string): Promise<string | undefined> {
    if (await this.#lookUps.hasKeyIndex(topic)) {
      return (
        `${topic} has a key index, so a dead letter that is sent back would be stored as a second ` +
        'event of its key ("--indexed skip" skips such letters)'
      );
    }
    const groups = (this.#groups ??= await this.#lookUps.groups());
    if (groups === undefined)
      return `finding the other readers of ${topic} needs the permission to describe all groups`;
    const others = [
      ...groups
        .filter((each) => each.groupId !== group && reads(each, topic))
        .map(({ groupId }) => `group ${groupId}`),
      ...(await this.#lookUps.queuesOn(topic)).map(({ name }) => `queue ${name}`),
    ];
    if (others.length === 0) return undefined;
    const more = others.length > NAMES_MAX ? ` and ${others.length - NAMES_MAX} more` : "";
    const owner = group === "" ? "" : ` of group ${group}`;
    return (
      `a dead letter${owner} that is sent back to ${topic} would be processed again by ` +
      others.slice(0, NAMES_MAX).join(", ") +
      more
    );
  }
}

/**
 * The ids of all groups. Each broker lists only those that it coordinates, so this rejects if one
 * does not answer, unless it is fenced and others have taken its groups over.
 */
export async function listEveryGroup(
  brokers: readonly { readonly brokerId: number; readonly fenced: boolean }[],
  listAt: (brokerId: number) => Promise<{ readonly groups: readonly { groupId: string }[] }>,
): Promise<readonly string[]> {
  const lists = await Promise.all(
    brokers
      .filter(({ fenced }) => !fenced)
      .map(({ brokerId }) =>
        listAt(brokerId).catch((thrown: unknown) => {
          const cause = CodedError.from(thrown);
          const message =
            `the topic's other readers are unknown, because broker ${brokerId} has not listed ` +
            `its groups: ${cause.message}`;
          throw new CodedError(cause.code, message, { cause });
        }),
      ),
  );
  return lists.flatMap(({ groups }) => groups.map(({ groupId }) => groupId));
}

/** A group that is stopped still has its offsets, and would get the copy when it starts again. */
function reads({ offsets, members }: GroupReading, topic: string): boolean {
  const isOfTopic = (each: { readonly topic: string }): boolean => each.topic === topic;
  return (
    offsets.some(isOfTopic) ||
    members.some(({ topics, target }) => topics.includes(topic) || target.some(isOfTopic))
  );
}
