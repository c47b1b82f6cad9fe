import { type BrokerId, brokerId, SeededRandom, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { emptyImage, type MetadataImage } from "@stratalog/metadata";
import type { PeerHello } from "@stratalog/raft-host";
import { testHello } from "@stratalog/raft-host/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { createIncarnation } from "./incarnation.ts";
import { OlderCopies } from "./older-copies.ts";

const VOTERS = [1, 2, 3].map(brokerId);
const random = new SeededRandom(3);
let time: ManualTime;

beforeEach(() => {
  time = new ManualTime();
});

/** Metadata that have one start of each broker: of broker 1 first. */
function imageOf(...starts: readonly string[]): MetadataImage {
  const brokers = new Map(starts.map((incarnation, i) => [brokerId(i + 1), { incarnation }]));
  // Nothing else of a registration is looked at.
  return { ...emptyImage(), brokers } as unknown as MetadataImage;
}

const start = (number: number): string => createIncarnation(number, random);

/** A running broker whose directory has some metadata. */
class Running {
  readonly id: BrokerId;
  readonly copies: OlderCopies;
  readonly incarnation: string;

  constructor(id: number, incarnation: string, image: MetadataImage) {
    this.id = brokerId(id);
    this.incarnation = incarnation;
    const options = { self: this.id, incarnation, voters: VOTERS, clock: time };
    this.copies = new OlderCopies({ ...options, marks: [], logger: silentLogger });
    this.copies.follow(image);
  }

  get hello(): PeerHello {
    const { registeredStarts } = this.copies;
    return { ...testHello(this.id, this.incarnation), registeredStarts };
  }

  /** Whether both take the other's connection. */
  meets(other: Running): boolean {
    const answers = [this.copies.check(other.hello), other.copies.check(this.hello)];
    return answers.every((refusal) => refusal === undefined);
  }
}

describe("a data directory that is an older copy of itself", () => {
  it("is kept out, also when it would make a majority with one other broker", () => {
    const [one, two, three] = [start(1), start(2), start(1)];
    const image = imageOf(one, two, three);
    const restored = new Running(2, start(2), imageOf(one, start(1), three));
    const third = new Running(3, start(2), image);
    for (let second = 0; second < 20; second++) {
      expect(third.meets(restored)).toBe(false);
      time.advance(1_000);
    }
    expect(third.copies.check(restored.hello)).toContain("broker 2 is an older copy");
    const first = new Running(1, start(2), image);
    expect(first.meets(third)).toBe(true);
    for (const broker of [first, third]) expect(broker.meets(restored)).toBe(false);
  });

  it("is not one that only others are behind of, or that the first release ran on", () => {
    const behind = new Running(1, start(2), imageOf(start(1), start(1), start(1)));
    expect(behind.meets(new Running(2, start(9), imageOf(start(1), start(8), start(1))))).toBe(
      true,
    );
    const released = "0c1f5f0c-53f0-4b59-8d6b-7b0f3a9e0002";
    const counted = new Running(1, start(3), imageOf(start(2), released, start(5)));
    expect(counted.meets(new Running(2, start(1), imageOf()))).toBe(true);
    expect(counted.meets(new Running(3, released, imageOf()))).toBe(true);
  });
});

/**
 * Three brokers that were stopped, copied and started again one after the other, and then all
 * restored: only the last copy is current according to the others.
 */
function restoreAll() {
  const [one, two, three] = [start(1), start(1), start(1)];
  const [oneLater, twoLater] = [start(2), start(2)];
  return [
    new Running(1, start(2), imageOf(one, two, three)),
    new Running(2, start(2), imageOf(oneLater, two, three)),
    new Running(3, start(2), imageOf(oneLater, twoLater, three)),
  ] as const;
}

describe("a cluster that was restored as a whole", () => {
  it("forms around its newest copy once all are there, and not before", () => {
    const [first, second, third] = restoreAll();
    for (let round = 0; round < 10; round++) {
      expect(second.meets(third)).toBe(false);
      time.advance(1_000);
    }
    first.meets(third);
    expect(third.meets(second)).toBe(true);
    expect(third.meets(first)).toBe(true);
    // Together they could outvote the newest.
    expect(first.meets(second)).toBe(false);
    const image = imageOf(first.incarnation, second.incarnation, third.incarnation);
    for (const { copies } of [first, second, third]) copies.follow(image);
    expect(first.meets(second)).toBe(true);
  });

  it("takes in no older copy that comes after it was registered again", () => {
    const [first, second, third] = restoreAll();
    for (const other of [first, second, first]) third.meets(other);
    const again = start(7);
    third.copies.follow(imageOf(first.incarnation, again, third.incarnation));
    expect(third.meets(second)).toBe(false);
  });

  it("does not count a voter as present by a hello from before it was away", () => {
    const [first, second, third] = restoreAll();
    first.meets(third);
    time.advance(6_000);
    expect(third.meets(second)).toBe(false);
  });
});
