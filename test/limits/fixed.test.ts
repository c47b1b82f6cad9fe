// Limits without a setting: as much as the bound passes, one more is refused by its code.
import { DEADLINES } from "@stratalog/base/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { FIXED_LIMITS } from "./fixed-limits.ts";
import { LimitedBroker } from "./limited-broker.ts";

/** How long a stream within its bound is watched for a refusal. */
const QUIET_MS = 500;

let broker: LimitedBroker;

beforeAll(async () => {
  broker = await LimitedBroker.start({ "log.level": "silent" });
});

afterAll(() => broker[Symbol.asyncDispose]());

describe("a fixed limit", () => {
  it.each(FIXED_LIMITS)("$what: $bound", async ({ bound, code, ask }) => {
    const within = await ask(bound, QUIET_MS)(broker.target);
    const beyond = await ask(bound + 1, DEADLINES.waitMs)(broker.target);
    broker.target.release();
    // What is within the bound may be wrong for another reason.
    expect(within).not.toMatchObject({ code });
    expect(beyond).toMatchObject({ code });
  });
});
