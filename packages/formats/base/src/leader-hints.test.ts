import { CodedError } from "./coded-error.ts";
import { expect, it } from "vitest";
import { callLeader } from "./leader-hints.ts";

it.each([
  ["NOT_LEADER", [1, 2, 3]],
  ["OUTCOME_UNKNOWN", [1]],
] as const)("a call after %s goes to brokers %j", async (code, expected) => {
  const tried: number[] = [];
  const refuse = (broker = 1) => {
    tried.push(broker);
    return Promise.reject(new CodedError(code, "", { details: { leaderId: broker + 1 } }));
  };
  await expect(callLeader(undefined, refuse)).rejects.toMatchObject({ code });
  expect(tried).toEqual(expected);
});
