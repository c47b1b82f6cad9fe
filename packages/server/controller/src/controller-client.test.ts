import { brokerId } from "@stratalog/base";
import { ManualTime, settle } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { RetryingControllerClient } from "./controller-client.ts";

it.each(["change-access", "delete-topic", "add-partitions"])(
  "%s is sent once, and waits for a slow controller until the caller's timeout",
  async (type) => {
    const time = new ManualTime();
    let submitCount = 0;
    const submit = () => {
      submitCount++;
      return new Promise((resolve) => time.after(5_000, () => resolve("done")));
    };
    const client = new RetryingControllerClient({
      self: brokerId(1),
      voters: () => [brokerId(1)],
      replica: () => ({ isLeader: true, role: {}, submit }),
      clock: time,
      timers: time,
    });
    const outcomes = [10_000, 4_000].map((timeoutMs) =>
      client.submit({ type }, { timeoutMs }).catch((error) => error.code),
    );
    for (let second = 0; second < 6; second++) {
      await settle();
      time.advance(1_000);
    }
    expect(await Promise.all(outcomes)).toEqual(["done", "REQUEST_TIMED_OUT"]);
    expect(submitCount).toBe(2);
  },
);
