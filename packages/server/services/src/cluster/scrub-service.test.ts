import { LEVEL } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { FakeCluster } from "../testing/fake-cluster.ts";
import { FakeScrub } from "../testing/fake-scrub.ts";
import { ScrubService, type ScrubServiceOptions } from "./scrub-service.ts";

function serviceAt(featureLevel: number) {
  const scrub = new FakeScrub();
  const metadata = { image: { ...FakeCluster.formed().image, featureLevel }, isCurrent: true };
  const options = { access: { demand: () => {} }, metadata, scrub };
  return { scrub, service: new ScrubService(options as unknown as ScrubServiceOptions) };
}

it("starts no pass below the feature level at which ranges can be repaired", () => {
  const call = {} as Parameters<ScrubService["start"]>[0];
  const { service, scrub } = serviceAt(LEVEL.rangeRepair - 1);
  expect(() => service.start(call)).toThrow(/strata cluster upgrade finish/);
  expect(() => service.describe(call)).toThrow(/strata cluster upgrade finish/);
  expect(scrub.view.runningPass).toBeUndefined();
  expect(serviceAt(LEVEL.rangeRepair).service.start(call).runningPass).toBeDefined();
});
