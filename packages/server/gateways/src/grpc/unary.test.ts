import { callUnary } from "@stratalog/protocol";
import { expect, it } from "vitest";
import { startPort } from "../testing/running-port.ts";
import { CALL_TIMEOUT_MS_MAX } from "./unary.ts";

it("gives a call the time that its client names, up to CALL_TIMEOUT_MS_MAX", async () => {
  await using api = await startPort({ requestTimeoutMs: 7_000 });
  const given: (number | undefined)[] = [];
  const client = api.client("GroupService");
  const find = client.findCoordinator.bind(client);
  for (const askedMs of [290_000, 3 * CALL_TIMEOUT_MS_MAX, Number.POSITIVE_INFINITY]) {
    await callUnary(find, { groupId: "billing" }, { deadlineMs: Date.now() + askedMs });
    given.push(api.coordinator.findTimeoutMs);
  }
  const [asked = 0, cut, unasked] = given;
  expect(asked).toBeGreaterThan(7_000);
  expect(asked).toBeLessThanOrEqual(290_000);
  expect([cut, unasked]).toEqual([300_000, 7_000]);
});

it("takes a deadline of 30 days, which does not fit into the timers of grpc-js", async () => {
  await using api = await startPort();
  const client = api.client("GroupService");
  const deadlineMs = Date.now() + 30 * 86_400_000;
  await callUnary(client.findCoordinator.bind(client), { groupId: "billing" }, { deadlineMs });
  expect(api.coordinator.findTimeoutMs).toBe(CALL_TIMEOUT_MS_MAX);
});
