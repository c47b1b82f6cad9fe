import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { LoadedFile } from "@stratalog/cluster-file";
import type { CliContext } from "../shared/cli-context.ts";
import { EXIT } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { type ClusterPlan, LOOPBACK } from "../dev-cluster/dev-directory.ts";
import type { DevCommandOptions } from "./dev-options.ts";

/**
 * Checks the file of `--apply` before any broker starts. Resolves to a function that applies it to
 * the running cluster, and resolves to the exit code.
 */
export async function prepareApply(
  { apply: path, yes = false }: DevCommandOptions,
  context: CliContext,
): Promise<(plan: ClusterPlan) => Promise<number>> {
  if (path === undefined) return () => Promise.resolve(EXIT.ok);
  const { loadFile } = await import("../apply/load-file.ts");
  const { runApply } = await import("../apply/run-apply.ts");
  const file = withoutGrants(
    withoutAbsentPasswords(await loadFile(path, context), context.output),
    context.output,
  );
  return (plan) => {
    const brokers = plan.brokers.map(({ clientPort }) => `${LOOPBACK}:${clientPort}`).join(",");
    return runApply(file, { brokers, yes, output: "table" }, context);
  };
}

/** A development cluster is in mode `open`, which refuses grants. */
function withoutGrants(file: LoadedFile, output: Output): LoadedFile {
  const first = file.content.users.find(({ grants }) => grants.length > 0);
  if (first === undefined) return file;
  output.note(
    `${file.name}:${first.line}: grants are skipped, because a development cluster is open to every client`,
  );
  const users = file.content.users.map((user) => ({ ...user, grants: [] }));
  return { ...file, content: { ...file.content, users } };
}

/** Developers have the file of a deployment, but usually not its secrets. */
function withoutAbsentPasswords(file: LoadedFile, output: Output): LoadedFile {
  const { users, quotas } = file.content;
  const skipped = new Set<string>();
  for (const { name, passwordFile } of users) {
    if (passwordFile === undefined || existsSync(resolve(file.folder, passwordFile.value)))
      continue;
    output.note(
      `${file.name}:${passwordFile.line}: user ${name} is skipped, because its passwordFile does not exist`,
    );
    skipped.add(name);
  }
  const isKept = ({ name }: { readonly name: string }): boolean => !skipped.has(name);
  return {
    ...file,
    content: { ...file.content, users: users.filter(isKept), quotas: quotas.filter(isKept) },
  };
}
