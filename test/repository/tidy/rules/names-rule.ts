import {
  codeLines,
  packageOf,
  productionFiles,
  type SourceTree,
  type Violation,
} from "../../../kit/repository/source-tree.ts";

const PUBLIC_FORM = "the SDK has its own form for users, and imports nothing of the broker";
const FITS_BY_STRUCTURE = "log-store implements raft-host's ports without importing them";
const IN_BOTH_TABLES = "a type in the tables of the client's options and of Kafka's messages";

/** Names that two packages may export, and why. */
export const SHARED_NAMES: Readonly<Record<string, string>> = {
  assert: "raft-ts has no dependencies",
  bytes: IN_BOTH_TABLES,
  encodeResponse: "brokers and Kafka's clients speak different protocols",
  Frame: FITS_BY_STRUCTURE,
  FrameKind: FITS_BY_STRUCTURE,
  GroupWrite: FITS_BY_STRUCTURE,
  JobFilter: PUBLIC_FORM,
  JobOutcome: PUBLIC_FORM,
  JobSelection: PUBLIC_FORM,
  JobState: PUBLIC_FORM,
  LogReset: FITS_BY_STRUCTURE,
  QueueBound: PUBLIC_FORM,
  QueueName: PUBLIC_FORM,
  QueueOptions: PUBLIC_FORM,
  QueueSettings: PUBLIC_FORM,
  ScheduledJob: PUBLIC_FORM,
  ScheduleRun: PUBLIC_FORM,
  StoredHardState: FITS_BY_STRUCTURE,
  string: IN_BOTH_TABLES,
};

const EXPORTED = /^export (?:abstract |async )*(?:interface|type|class|function\*?|const) (\w+)/;

/**
 * One name means one thing in all packages: an editor's search for a symbol has one answer, and a
 * type is declared by the package that owns the concept.
 */
export function checkNames(
  tree: SourceTree,
  shared: Readonly<Record<string, string>>,
): readonly Violation[] {
  const owners = new Map<string, string>();
  return productionFiles(tree).flatMap((file) => {
    const owner = packageOf(file.path) ?? "";
    return codeLines(file).flatMap((text, index) => {
      const name = EXPORTED.exec(text)?.[1];
      if (name === undefined || Object.hasOwn(shared, name)) return [];
      const first = owners.get(name) ?? owner;
      owners.set(name, first);
      if (first === owner) return [];
      const problem = `${name} is exported by ${first} too: import it, or name what differs`;
      return [{ path: file.path, line: index + 1, problem }];
    });
  });
}
