import { ManualTime, settle } from "@stratalog/base/testing";
import { expect, test, vi } from "vitest";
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

test("a refresh is awaited until the last of its callers has aborted", async () => {
  const clock = new ManualTime();
  const fetch = vi.fn((_topics: readonly string[], _isAwaited: () => boolean) => settle());
  const refresher = new MetadataRefresher({ scope: new Scope("client", clock), clock, fetch });
  const callers = [new AbortController(), new AbortController()];
  const signals = [...callers.map(({ signal }) => signal), undefined];
  await Promise.all(signals.map((signal) => refresher.refresh(["orders"], signal)));
  expect(fetch).toHaveBeenCalledTimes(1);
  const [, isAwaited] = fetch.mock.calls[0];
  for (const caller of callers) {
    expect(isAwaited()).toBe(true);
    caller.abort();
  }
  expect(isAwaited()).toBe(false);
});
