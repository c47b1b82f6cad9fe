import { describe, expect, it } from "vitest";
import { canRun, isRequired } from "../../../test/kit/skips.ts";
import { PIPELINES } from "./programs.ts";
import { runPipeline } from "./run.ts";

const isAsked = canRun({
  need: "slow",
  isMet: isRequired("slow"),
  name: "transform through kill -9",
  reason: "starts a cluster twice; set STRATALOG_REQUIRE=slow",
});

describe.skipIf(!isAsked)("transform in a process of its own", () => {
  it("writes each input once through kill -9 of all brokers and of itself", async () => {
    const program = { ...PIPELINES.transform, memberCount: 1 };
    const report = await runPipeline("transform", program, ["brokers", "program"]);
    expect(report.abortedCount).toBeGreaterThan(0);
  });
});
