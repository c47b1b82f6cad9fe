import { CodedError } from "@stratalog/base";
import { directoryContent, localDirectory, successorsOf } from "@stratalog/broker";
import type { CliContext } from "../shared/cli-context.ts";
import { useClient } from "../shared/client-command.ts";
import { runRestore } from "./cluster-restore.ts";
import { checkPeersEmpty } from "./empty-peers.ts";
import type { RestoreOnceOptions } from "./restore-options.ts";
import { useStore } from "./use-store.ts";

/** How long the brokers of a running cluster have to answer. */
const ANSWER_MS = 10_000;

/** Runs `strata cluster restore-once`. */
export async function runRestoreOnce(
  path: string,
  options: RestoreOnceOptions,
  context: CliContext,
): Promise<void> {
  const reason = await whyNotRestore(path, options, context);
  if (reason === undefined) return await runRestore(path, options, context);
  if (options.output === "json")
    context.output.line(JSON.stringify({ isExecuted: false, reason }, null, 2));
  else context.output.line(`nothing to restore: ${reason}`);
}

/** Why the broker can start as it is. Rejects when both a restore and a start would do harm. */
async function whyNotRestore(
  path: string,
  options: RestoreOnceOptions,
  context: CliContext,
): Promise<string | undefined> {
  const { clusterId: sourceId } = options;
  if (sourceId === undefined || options.config === undefined) {
    throw new CodedError("INVALID_REQUEST", "restore-once needs --cluster-id and --config");
  }
  const content = await directoryContent(localDirectory(path)).catch((error: unknown) =>
    CodedError.from(error),
  );
  // The broker can open a completely full disk, and reports any other fault itself.
  if (content instanceof Error) return `${path} is left to the broker: ${content.message}`;
  if (content.type === "interrupted-restore") return undefined;
  if (content.type === "cluster") {
    if (content.clusterId !== sourceId)
      return `${path} has the data of cluster ${content.clusterId}`;
    throw new CodedError(
      "DIRECTORY_UNUSABLE",
      `${path} still has the data of cluster ${sourceId}, which may be newer than its archive: ` +
        "start the broker without a restore, or empty the directories of all brokers",
    );
  }
  return await useStore(options, context, async ({ store }, { nodeId, seeds }) => {
    const self = options.brokerId ?? nodeId;
    // The lowest seed is the only broker that forms a cluster, so the others wait for it.
    const first = seeds.length === 0 ? self : Math.min(...seeds.map(({ brokerId }) => brokerId));
    if (self !== first) return `broker ${first} restores, and this one joins it`;
    const runningId = await runningClusterId(options, context.signal);
    if (runningId !== undefined) return `cluster ${runningId} is running`;
    const successors = await successorsOf(store, sourceId, seeds);
    if (successors.length === 0) {
      await checkPeersEmpty(options, context);
      return undefined;
    }
    throw new CodedError(
      "INVALID_REQUEST",
      `cluster ${sourceId} was already restored, as ${successors.join(", ")}, and no broker answers. ` +
        "Start the other brokers. If their disks are lost too, restore the newer cluster; to " +
        "discard it instead, delete its folder from the store",
    );
  });
}

async function runningClusterId(
  options: RestoreOnceOptions,
  interrupted: AbortSignal,
): Promise<string | undefined> {
  return await useClient(options, async (client) => {
    const timeout = AbortSignal.timeout(ANSWER_MS);
    try {
      const signal = AbortSignal.any([interrupted, timeout]);
      return (await client.admin().describeCluster({ signal })).clusterId;
    } catch (error) {
      // A broker that refuses the password may well belong to a running cluster.
      if (timeout.aborted || CodedError.from(error).retriable) return undefined;
      throw error;
    }
  });
}
