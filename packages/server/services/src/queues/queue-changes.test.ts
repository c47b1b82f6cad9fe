import { expect, it, vi } from "vitest";
import { scriptedQueue } from "../testing/scripted-queues.ts";
import { showsChanges } from "./queue-changes.ts";

const rate = { max: 1, perMs: 1_000 };

it("settings of level 4 are not sent to a controller that might drop them", async () => {
  const { services, cluster, call } = await scriptedQueue(1);
  const submit = vi.spyOn(cluster, "submit");
  const refused = { code: "UNSUPPORTED_VERSION" };
  const { queues } = services;
  await expect(queues.create({ name: "new", isUniqueByKey: true }, call)).rejects.toMatchObject(
    refused,
  );
  await expect(queues.alter({ name: "mail" }, { rate }, call)).rejects.toMatchObject(refused);
  expect(submit).not.toHaveBeenCalled();
});

it("a broker sees when a limit has been set or removed", async () => {
  const { queue } = await scriptedQueue(1);
  const queues = [queue, { ...queue, rate: { ...rate }, maxRunning: 2 }];
  expect(queues.map((each) => showsChanges(each, { rate }))).toEqual([false, true]);
  const removal = { rate: { max: 0, perMs: 0 }, maxRunning: 0 };
  expect(queues.map((each) => showsChanges(each, removal))).toEqual([true, false]);
});
