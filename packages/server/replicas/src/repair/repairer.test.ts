import { encodeJson, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { type ClusterView } from "@stratalog/metadata";
import { modelOf } from "@stratalog/metadata/testing";
import type { Calls } from "@stratalog/raft-host";
import type { Controller } from "@stratalog/services";
import { expect, test } from "vitest";
import { Repairer } from "./repairer.ts";

const BROKER_COUNT = 3;
const REPORT = {
  roomBytes: 1,
  isFull: false,
  logCount: 1,
  troubles: [],
  steps: [],
  copies: [],
  sizes: [],
};

/** The controller of a cluster without topics, after it has become quiet. */
async function quietController() {
  const time = new ManualTime();
  const { image } = modelOf(BROKER_COUNT);
  const state = { image, isAnswering: true, callCount: 0, onChange: () => {} };
  const call = (): Promise<Uint8Array> => {
    state.callCount++;
    if (state.isAnswering) return Promise.resolve(encodeJson(REPORT));
    return Promise.reject(new Error("no answer"));
  };
  const view = {
    get image() {
      return state.image;
    },
    onChange(callback: () => void) {
      state.onChange = callback;
      return () => {};
    },
  };
  const repairer = new Repairer({
    config: { afterMs: -1, movesMax: 1, bytesPerSecond: 1, keepFilesMs: 0, isBalancing: false },
    rules: { lostAfterMs: 900_000, steadyAfterMs: 0, maintenanceLeftMs: () => 0 },
    view: view as unknown as ClusterView,
    client: {} as Controller,
    calls: { call } as unknown as Calls,
    clock: time,
    timers: time,
    logger: silentLogger,
    controllerTerm: () => 1,
  });
  async function roundsIn(seconds: number): Promise<number> {
    state.callCount = 0;
    await time.advanceAsync(seconds * 1_000);
    return state.callCount / BROKER_COUNT;
  }
  expect(await roundsIn(11)).toBe(11);
  expect(await roundsIn(30)).toBe(10);
  return { state, roundsIn, [Symbol.dispose]: () => repairer.stop() };
}

test("a quiet cluster is asked for reports every second again once a report is missing", async () => {
  using controller = await quietController();
  controller.state.isAnswering = false;
  expect(await controller.roundsIn(3)).toBe(1);
  expect(await controller.roundsIn(5)).toBe(5);
});

test("a change of the metadata ends the quiet within a second", async () => {
  using controller = await quietController();
  controller.state.image = { ...controller.state.image };
  controller.state.onChange();
  expect(await controller.roundsIn(5)).toBe(5);
});
