import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { readSourceTree, typescriptFiles } from "../../test/kit/repository/source-tree.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { applyMutant } from "./mutant.ts";
import { SUITES } from "./suites.ts";
import { namesIn, unknownNames } from "./unknown-names.ts";

/** Properties that a mutant uses although its file does not, by the type that has them. */
const PROPERTIES_OF_OTHER_FILES: Readonly<Record<string, readonly string[]>> = {
  BlockPool: [".giveBack"],
  ConfState: [".voters"],
  EndRequest: [".outcome"],
  Feed: [".generation", ".position"],
  GroupWrite: [".isFollower"],
  Message: [".type"],
  PartitionSnapshot: [".version"],
  Progress: [".id"],
  TopicImage: [".deletion"],
  ProgressList: [".items"],
  QueueState: [".locks"],
  ReplicaProgress: [".highWatermark", ".replication"],
  ReplicaSet: [".wanted"],
  Replication: [".confirmLeadership"],
  SegmentInfo: [".generation"],
  SettlementOptions: [".settle"],
  TransactionalProducer: [".epoch", ".number"],
  TransactionsState: [".producers"],
  TransactionTable: [".open"],
};
/** The property in which a mutant keeps state of its own. */
const ADDED_PROPERTY = ".last";
const ALLOWED = new Set([ADDED_PROPERTY, ...Object.values(PROPERTIES_OF_OTHER_FILES).flat()]);

const read = (path: string): string => readFileSync(join(repositoryRoot, path), "utf8");

describe.each(SUITES)("planted bugs of $name", ({ planted }) => {
  it("have names of their own", () => {
    expect(new Set(planted.map(({ id }) => id)).size).toBe(planted.length);
  });

  it("apply to the sources as they are, each in exactly one place", () => {
    const gone = planted.filter((mutant) => applyMutant(mutant, read(mutant.path)) === undefined);
    expect(gone.map(({ id }) => id)).toEqual([]);
  });

  // A mutant with an outdated name crashes, and counts as found although no test saw its bug.
  it("parse, and use only names that exist", () => {
    const problems = planted.flatMap((mutant) =>
      unknownNames(mutant, read(mutant.path))
        .filter((name) => !ALLOWED.has(name))
        .map((name) => `${mutant.id}: ${name}`),
    );
    expect(problems, "correct these names, or add them to PROPERTIES_OF_OTHER_FILES").toEqual([]);
  });
});

it("the properties that planted bugs take from other files are still there", () => {
  const files = typescriptFiles(readSourceTree(repositoryRoot)).filter(({ path }) =>
    path.startsWith("packages/"),
  );
  const gone = Object.entries(PROPERTIES_OF_OTHER_FILES).flatMap(([type, properties]) => {
    const declaration = new RegExp(`^export (?:class|interface|type) ${type}\\b`, "m");
    const present = files
      .filter(({ text }) => declaration.test(text))
      .flatMap(({ text }) => Array.from(namesIn(text).mentioned));
    return properties.filter((name) => !present.includes(name)).map((name) => type + name);
  });
  expect(gone).toEqual([]);
});
