import { ManualTime, settle } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { MetadataRefresher } from "./metadata-refresher.ts";
import { Scope } from "../runtime/scope.ts";

test.each([
  [0, 1],
  [1_000, 1],
  [2_001, 3],
])("a refresh of %i topics resolves after %i answers", async (topicCount, answerCount) => {
  const clock = new ManualTime();
  const answered: (readonly string[])[] = [];
  const fetch = async (asked: readonly string[]): Promise<void> => {
    await settle();
    answered.push(asked);
  };
  const topics = Array.from({ length: topicCount }, (_, number) => `topic-${number}`);
  await new MetadataRefresher({ scope: new Scope("client", clock), clock, fetch }).refresh(topics);
  expect(answered).toHaveLength(answerCount);
  expect(answered.flat()).toEqual(topics);
});
