import type { KafkaGroups } from "../ports/kafka-groups.ts";

/** The calls of a test's {@link KafkaGroups}, by name. */
export type KafkaGroupsCall = readonly [name: keyof KafkaGroups, ...args: readonly unknown[]];

/** Groups for members without a stream that give the answers that a test sets, and record calls. */
export function fakeKafkaGroups(
  answers: Partial<KafkaGroups>,
  calls: KafkaGroupsCall[] = [],
): KafkaGroups {
  const answer = (name: keyof KafkaGroups) => {
    return (...args: readonly unknown[]): Promise<never> => {
      calls.push([name, ...args]);
      const given = answers[name] as ((...given: readonly unknown[]) => Promise<never>) | undefined;
      return given?.(...args) ?? Promise.reject(new Error(`the test has no answer to ${name}`));
    };
  };
  return {
    join: answer("join"),
    sync: answer("sync"),
    heartbeat: answer("heartbeat"),
    leave: answer("leave"),
    poll: answer("poll"),
    subscriptionOf: answers.subscriptionOf ?? (() => undefined),
    commitEach: answer("commitEach"),
    leadingSinceMs: answers.leadingSinceMs ?? (() => 0),
    refuseReader: answers.refuseReader ?? (() => undefined),
    deleteOffsets: answer("deleteOffsets"),
    describeClassic: answer("describeClassic"),
  };
}
