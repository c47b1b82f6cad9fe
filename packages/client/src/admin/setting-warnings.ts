// Warnings about settings that the cluster accepts but the caller may not have meant.
import { type Logger, settingRisks } from "@stratalog/base";
import { warnOnce } from "../runtime/warn-once.ts";
import type { TopicDescription } from "./admin-types.ts";

type Setting = { readonly name: string; readonly value: string };

/** Warns when `changes` give a topic two features of which one deletes what the other keeps. */
export function warnOfRisks(
  logger: Logger,
  { name, config }: TopicDescription,
  changes: readonly Setting[],
): void {
  for (const risk of settingRisks(config, changes)) {
    warnOnce(logger, { topic: name }, `topic ${name} has ${risk}`);
  }
}
