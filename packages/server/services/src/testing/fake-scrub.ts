import type { Scrub, ScrubView } from "../ports/scrub.ts";

/** A broker whose pass begins in 1970 and never ends. */
export class FakeScrub implements Scrub {
  view: ScrubView = {
    isEnabled: true,
    runningPass: undefined,
    lastPass: undefined,
    passCount: 0,
    nextPassInMs: 1_000,
    isOverdue: false,
    repaired: [],
    damaged: [],
  };

  describe(): ScrubView {
    return this.view;
  }

  startPass(): void {
    const counts = { repairedRangeCount: 0, rebuiltIndexCount: 0, unverifiedReplicaCount: 0 };
    const runningPass = { startedAtMs: 0, verifiedBytes: 0, totalBytes: 100, ...counts };
    this.view = { ...this.view, runningPass, nextPassInMs: undefined };
  }
}
