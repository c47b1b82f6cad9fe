// Compares the option check with that of each release from 0.4.0 on. An option that has been added
// since is left out, and so is a value that an option has learnt to accept. Everything else must have
// the same outcome.
import { join } from "node:path";
import { inspect, isDeepStrictEqual } from "node:util";
import { expect, it } from "vitest";
import { packagesOf, RELEASES, releasedProgram } from "../../kit/repository/releases.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import {
  loadTables,
  misspell,
  type Table,
  VALUES,
  validArguments,
  wordsOf,
} from "./option-tables.ts";

const COMPARED = RELEASES.filter(({ level }) => level >= 4).map(({ version }) => ({
  version,
  program: releasedProgram(version, `the outcomes of options in ${version}`),
}));

/** 0.4.0 chose between two tables by whether a record or job has an id. One table has a new name. */
const MERGED: Record<string, { into: string; id?: string | undefined }> = {
  "QUEUE_SETTINGS (alterQueue)": { into: "ALTER_QUEUE_OPTIONS (alterQueue)" },
  "FIELDS_WITH_ID (a record)": { into: "RECORD_FIELDS (a record)", id: "x" },
  "FIELDS_WITHOUT_ID (a record)": { into: "RECORD_FIELDS (a record)", id: undefined },
  "JOB_FIELDS (a job)": { into: "JOB_FIELDS (a job)", id: "x" },
  "JOB_FIELDS_WITHOUT_ID (a job)": { into: "JOB_FIELDS (a job)", id: undefined },
};

function* fieldsToTry(before: Table, now: Table): Generator<object> {
  for (const [name, { kind, isRequired }] of Object.entries(before.rules)) {
    // Null counts as left out, which a required option learns by becoming optional.
    const hasBecomeOptional = isRequired && !now.rules[name]?.isRequired;
    const isLearnt = (value: unknown) =>
      (value === null && hasBecomeOptional) ||
      (!kind.accepts(value) && now.rules[name]?.kind.accepts(value));
    for (const value of VALUES) if (!isLearnt(value)) yield { [name]: value };
  }
  const isUnknown = (name: string): boolean => !Object.hasOwn(now.rules, name);
  const words = [...new Set([...wordsOf(before), ...wordsOf(now), "dryRun", "validateOnly"])];
  for (const name of words.filter(isUnknown)) {
    for (const value of [true, false, 0]) yield { [name]: value };
  }
  for (const name of words.flatMap(misspell).filter(isUnknown)) yield { [name]: true };
}

it.for(COMPARED)(
  "every call treats its options as $version did",
  ({ version, program }, { skip }) => {
    skip(program === undefined);
    const merged = version === "0.4.0" ? MERGED : {};
    const released = loadTables(packagesOf(program!));
    const current = loadTables(join(repositoryRoot, "packages"));
    expect(released.tables.size).toBeGreaterThan(100);
    const changes: string[] = [];
    for (const [name, before] of released.tables) {
      const { into, ...fixed } = merged[name] ?? { into: name };
      const now = current.tables.get(into);
      if (now === undefined) throw new Error(`the table ${into} was renamed or removed`);
      for (const valid of validArguments(before)) {
        expect(released.outcomeOf(before, valid), name).not.toHaveProperty("refusal");
        for (const field of fieldsToTry(before, now)) {
          const given = { ...valid, ...field, ...fixed };
          const [was, is] = [released.outcomeOf(before, given), current.outcomeOf(now, given)];
          if (!isDeepStrictEqual(was, is)) changes.push(`${name}: ${inspect({ field, was, is })}`);
        }
      }
    }
    expect(changes.slice(0, 20)).toEqual([]);
  },
);
