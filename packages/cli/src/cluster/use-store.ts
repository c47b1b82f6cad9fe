import { CodedError, formatBytes, silentLogger } from "@stratalog/base";
import {
  type ArchiveProgress,
  type ArchiveSource,
  type BrokerConfig,
  loadBrokerConfig,
  nodeEnvironment,
  readOnlyStore,
  readConfigFile,
} from "@stratalog/broker";
import type { CliContext } from "../shared/cli-context.ts";
import type { StoreOptions } from "../shared/store-options.ts";
import { progressBar, shareBar } from "../output/figures.ts";

const SETTING_OF_FLAG = [
  ["from", "url"],
  ["endpoint", "endpoint"],
  ["region", "region"],
  ["pathStyle", "path.style"],
  ["caFile", "ca.file"],
  ["keysFile", "keys.file"],
  ["credentials", "credentials"],
] as const;
const STORE_VARIABLE = /^STRATALOG_(?:REMOTE_STORAGE_|NODE_ID$)|^AWS_(?:DEFAULT_)?REGION$/;
/** A broker's file may be valid only together with these. */
const LISTENER_VARIABLE = /^STRATALOG_(?:IMAGE_)?(?:LISTENERS_|INSECURE$)/;
const BAR_COLUMNS = 30;

/** Whether any option names a store. */
export function namesStore(options: StoreOptions): boolean {
  return options.config !== undefined || SETTING_OF_FLAG.some(([of]) => options[of] !== undefined);
}

/** Runs an action with the store that flags, a broker's variables or its file name, in that order. */
export async function useStore<T>(
  options: StoreOptions,
  { output, signal }: CliContext,
  action: (source: ArchiveSource, config: BrokerConfig) => Promise<T>,
): Promise<T> {
  if (options.from?.includes("://") === false) {
    const message = "--from takes a URL: s3://bucket/prefix, or file:///path for a directory";
    throw new CodedError("INVALID_REQUEST", message);
  }
  const variables = Object.entries(process.env).filter(
    ([name]) =>
      STORE_VARIABLE.test(name) || (options.config !== undefined && LISTENER_VARIABLE.test(name)),
  );
  const config = loadBrokerConfig({
    // What only a running broker needs.
    fallbacks: ["node.id=1", "data.dir=."],
    ...(options.config !== undefined && { file: await readConfigFile(options.config) }),
    environment: Object.fromEntries(variables),
    flags: SETTING_OF_FLAG.flatMap(([flag, setting]) =>
      options[flag] === undefined ? [] : `remote.storage.${setting}=${options[flag]}`,
    ),
  });
  if (config.archive === undefined) {
    const message =
      "name the archive: --from URL, or --config with a file that has remote.storage.url";
    throw new CodedError("INVALID_REQUEST", message);
  }
  const store = nodeEnvironment(config, { logger: silentLogger }).openObjectStore(config.archive);
  const onProgress = (progress: ArchiveProgress): void => output.progress(progressText(progress));
  try {
    return await action({ store: readOnlyStore(store, signal), signal, onProgress }, config);
  } finally {
    await store.close();
  }
}

function progressText({ unit, done, total }: ArchiveProgress): string {
  if (unit === "partitions") return `listing partitions ${progressBar(done, total)}`;
  const bar = shareBar(Math.min(1, done / total), BAR_COLUMNS);
  if (unit === "milliseconds") return `checking that the original cluster has stopped ${bar}`;
  return `downloading ${bar} ${formatBytes(done)} of ${formatBytes(total)}`;
}
