import { exportedFile, writeYaml } from "@stratalog/cluster-file";
import type { CliContext } from "../shared/cli-context.ts";
import { type ConnectionOptions, useClient } from "../shared/client-command.ts";
import { formatCounted } from "../output/figures.ts";
import { readState } from "./read-state.ts";

const HEADING = "Written by `strata export`. Apply it with `strata apply FILE`.";
const NO_PASSWORDS =
  "Passwords and tokens are not exported. Before you create these users in another cluster,\n" +
  "give each one that logs in with a password a passwordFile.";

/** Options of `strata export`. */
export interface ExportOptions extends ConnectionOptions {
  readonly output: "yaml" | "json";
}

/** Runs `strata export`. */
export async function runExport(options: ExportOptions, context: CliContext): Promise<void> {
  const { output, signal } = context;
  const state = await useClient(options, (client) => readState(client, undefined, signal));
  const { access, queues } = state;
  const joinedCount = queues.filter(({ origin }) => origin === "joined").length;
  const gaps = [
    ...(access === undefined
      ? [
          "users and quotas, which only an administrator may read",
          "any topics and queues that this user may not see",
        ]
      : []),
    ...(joinedCount > 0 ? [`${formatCounted(joinedCount, "queue")} of Kafka share groups`] : []),
    ...queues
      .filter(({ origin, isPaused }) => origin === "created" && isPaused)
      .map(({ name }) => `that queue ${name} is paused`),
  ];
  for (const gap of gaps) output.note(`strata: the export leaves out ${gap}`);
  const content = exportedFile(state);
  if (options.output === "json") {
    // In a file, this character stands for bytes that are not UTF-8.
    return output.line(JSON.stringify(content, undefined, 2).replaceAll("\uFFFD", "\\ufffd"));
  }
  const comments = [
    HEADING,
    ...gaps.map((gap) => `It leaves out ${gap}.`),
    ...((access?.users.size ?? 0) > 0 ? [NO_PASSWORDS] : []),
  ];
  output.line(writeYaml(content, comments.join("\n")));
}
