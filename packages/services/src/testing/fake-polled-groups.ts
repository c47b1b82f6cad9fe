import type { PolledGroups } from "../ports/polled-groups.ts";

/** The calls of a test's {@link PolledGroups}, by name. */
export type PolledCall = readonly [name: keyof PolledGroups, ...args: readonly unknown[]];

/** Groups for members without a stream that give the answers that a test sets, and record calls. */
export function fakePolledGroups(
  answers: Partial<PolledGroups>,
  calls: PolledCall[] = [],
): PolledGroups {
  const answer = (name: keyof PolledGroups) => {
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
    refuseReader: answers.refuseReader ?? (() => undefined),
    deleteOffsets: answer("deleteOffsets"),
    describeClassic: answer("describeClassic"),
  };
}
