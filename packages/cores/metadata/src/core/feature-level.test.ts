import { brokerId, type FeatureLevels, SeededRandom } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { type ControllerCommand, handleControllerCommand } from "./controller-command.ts";
import { foundingLevel, refuseBuild } from "./feature-level.ts";
import { emptyImage, type MetadataImage } from "./image.ts";
import { replayMetadata } from "./replay.ts";
import { metadataFormat, recordsOf } from "./snapshot.ts";
import { type BuildClaim, upgradeReadiness } from "./upgrade-readiness.ts";

const { decodeSnapshot, encodeSnapshot } = metadataFormat;

const CLUSTER = "00000000-0000-4000-8000-0000000000c1" as never;
const [ONE, TWO, THREE] = [brokerId(1), brokerId(2), brokerId(3)];
const OLD: FeatureLevels = { min: 1, max: 1 };
const NEW: FeatureLevels = { min: 1, max: 2 };

function uuid(number: number): string {
  return `00000000-0000-4000-8000-${String(number).padStart(12, "0")}`;
}

function run(image: MetadataImage, command: ControllerCommand) {
  const result = handleControllerCommand(image, command, { random: new SeededRandom(1) });
  return result.ok ? result.records.reduce(replayMetadata, image) : result;
}

function accepted(image: MetadataImage, command: ControllerCommand): MetadataImage {
  const result = run(image, command);
  if ("ok" in result) throw new Error(result.message);
  return result;
}

function register(id: number, levels?: FeatureLevels, life = 0): ControllerCommand {
  return {
    type: "register-broker",
    clusterId: CLUSTER,
    brokerId: brokerId(id),
    directoryId: uuid(id) as never,
    incarnation: uuid(id * 10 + life),
    clientListeners: [],
    peerAddress: { host: "h", port: 1 },
    ...(levels === undefined ? {} : { featureLevels: levels }),
  };
}

const form = { type: "form-cluster", clusterId: CLUSTER, voters: [ONE, TWO] } as const;

/** An image with brokers 1 and 2, which are voters. */
function twoBrokers(): MetadataImage {
  return [form, register(1, NEW), register(2, NEW)].reduce(accepted, emptyImage());
}

function claims(...said: (readonly [number, FeatureLevels, number?])[]) {
  return new Map(
    said.map(([id, featureLevels, life = 0]): [typeof ONE, BuildClaim] => [
      brokerId(id),
      { incarnation: uuid(id * 10 + life), featureLevels },
    ]),
  );
}

function raise(level: number, ...brokers: readonly number[]): ControllerCommand {
  return { type: "raise-feature-level", level, ready: brokers.map((id) => uuid(id * 10)) };
}

describe("the feature level", () => {
  it("may rise once the process of every registered broker said that it can follow", () => {
    const image = twoBrokers();
    const ready = { state: "ready", nextLevel: 2, incarnations: [uuid(10), uuid(20)] };
    expect(upgradeReadiness(image, claims([1, NEW], [2, NEW]))).toMatchObject(ready);
    expect(upgradeReadiness(image, claims([1, NEW], [2, NEW], [3, OLD]))).toMatchObject(ready);
    for (const [said, state] of [
      [claims([1, NEW]), "unknown"],
      [claims([1, NEW], [2, NEW, 1]), "unknown"],
      [claims([1, NEW], [2, OLD]), "blocked"],
      [claims([1, OLD]), "blocked"],
    ] as const) {
      expect(upgradeReadiness(image, said).state).toBe(state);
    }
    const next = accepted(image, raise(2, 1, 2));
    expect(upgradeReadiness(next, claims([1, NEW], [2, NEW])).state).toBe("blocked");
  });

  it("waits for voters that have not registered yet, and for a first broker", () => {
    const half = accepted(accepted(emptyImage(), form), register(1, NEW));
    const waiting = upgradeReadiness(half, claims([1, NEW], [2, NEW]));
    expect(waiting.state).toBe("unknown");
    expect(waiting.brokers).toEqual([
      { brokerId: 1, featureLevels: NEW },
      { brokerId: 2, featureLevels: undefined },
    ]);
    expect(upgradeReadiness(emptyImage(), claims([1, NEW])).state).toBe("unknown");
  });

  it("is what the founders agreed on from the first record of a cluster", () => {
    expect(foundingLevel([NEW, { min: 1, max: 3 }])).toBe(2);
    const result = handleControllerCommand(
      emptyImage(),
      { ...form, featureLevel: 2 },
      { random: new SeededRandom(1) },
    );
    const records = result.ok ? result.records : [];
    expect(records.map(({ type }) => type)).toEqual(["feature-level-raised", "cluster-formed"]);
    expect(accepted(emptyImage(), { ...form, featureLevel: 1 })).toMatchObject({ featureLevel: 1 });
  });

  it("is not raised over a broker that registered since the others were asked", () => {
    const image = accepted(twoBrokers(), register(3));
    expect(run(image, raise(2, 1, 2))).toMatchObject({ code: "UNSUPPORTED_VERSION" });
    expect(image.featureLevel).toBe(1);
    expect(accepted(image, raise(2, 1, 2, 3)).featureLevel).toBe(2);
  });

  it("rises one by one, and a repeated command changes nothing", () => {
    const image = twoBrokers();
    expect(run(image, raise(3, 1, 2))).toMatchObject({ code: "INVALID_REQUEST" });
    const second = accepted(image, raise(2, 1, 2));
    expect(accepted(second, raise(2))).toBe(second);
    expect(accepted(second, raise(3, 1, 2)).featureLevel).toBe(3);
  });

  it("keeps out brokers that cannot run at it, with what to start instead", () => {
    const image = accepted(twoBrokers(), raise(2, 1, 2));
    for (const command of [register(3), register(1, OLD, 1)]) {
      const refusal = run(image, command);
      expect(refusal).toMatchObject({ code: "UNSUPPORTED_VERSION" });
      expect(refusal).toHaveProperty("message", expect.stringMatching(/level 2.*start .*later/));
    }
    const early = refuseBuild(THREE, { min: 3, max: 4 }, 1);
    expect(early).toContain("needs 3: start");
    expect(refuseBuild(THREE, { min: 2, max: 3 }, 2)).toBeUndefined();
    expect(refuseBuild(THREE, { min: 1, max: 1 }, 2)).toContain("knows 1");
    expect(accepted(image, register(3, { min: 2, max: 3 })).brokers.size).toBe(3);
  });

  it("is nowhere in what is stored while it is the first one", () => {
    const image = twoBrokers();
    expect(JSON.stringify(recordsOf(image))).not.toMatch(/feature/i);
    const second = accepted(image, raise(2, 1, 2));
    expect(recordsOf(second)[0]).toEqual({ type: "feature-level-raised", level: 2 });
    const loaded = decodeSnapshot(encodeSnapshot(second));
    expect(loaded).toMatchObject({ ok: true, value: { featureLevel: 2 } });
  });
});
