import { brokerId } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { type BrokerReadiness, StableBrokers } from "./stable-brokers.ts";

const STABLE_AFTER_MS = 30_000;
const OTHER = brokerId(2);

/** Watches broker 2, once a second. */
function watch() {
  const stable = new StableBrokers(STABLE_AFTER_MS);
  let nowMs = 0;
  return {
    see(state: BrokerReadiness["state"], seconds: number, incarnation = "first"): void {
      for (let second = 0; second < seconds; second++) {
        nowMs += 1_000;
        stable.observe([{ brokerId: OTHER, incarnation, state }], nowMs);
      }
    },
    isStable: () => stable.stableSinceMs(OTHER, nowMs) !== undefined,
  };
}

describe("a broker is stable", () => {
  it("once it has been ready for the configured time", () => {
    const other = watch();
    expect(other.isStable()).toBe(false);
    other.see("ready", 30);
    expect(other.isStable()).toBe(false);
    other.see("ready", 1);
    expect(other.isStable()).toBe(true);
    other.see("resting", 1);
    expect(other.isStable()).toBe(false);
  });

  it("anew after a restart that nobody noticed", () => {
    const other = watch();
    other.see("ready", 60);
    other.see("ready", 30, "second");
    expect(other.isStable()).toBe(false);
    other.see("ready", 1, "second");
    expect(other.isStable()).toBe(true);
  });

  it("as quickly after announced stops, and ever later after repeated losses", () => {
    const other = watch();
    const waits: number[] = [];
    for (const state of ["resting", "resting", "lost", "lost", "lost"] as const) {
      other.see("ready", 40);
      other.see(state, 5);
      let seconds = 0;
      for (; !other.isStable(); seconds++) other.see("ready", 1);
      waits.push(seconds - 1);
    }
    expect(waits).toEqual([30, 30, 30, 60, 120]);
    other.see("ready", 600);
    other.see("lost", 5);
    other.see("ready", 31);
    expect(other.isStable()).toBe(true);
  });
});
