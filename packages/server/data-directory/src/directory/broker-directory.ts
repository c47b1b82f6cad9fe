import {
  CodedError,
  decodeJson,
  encodeJson,
  type KeyValueStore,
  messageOf,
  type Random,
  randomUuid,
  shape,
  SUBCODE,
} from "@stratalog/base";
import { type BrokerIdentity, createIncarnation, type IdentityStore } from "@stratalog/controller";
import { type FileSystem, FileSystemError, makeDurableDirectory } from "@stratalog/log-store";
import { STORED_LEVEL } from "@stratalog/metadata";
import { crc32c } from "@stratalog/record-batch";
import { nextStartNumber } from "./start-count.ts";

const META_FILE = "meta.json";
/** More than any meta file needs; the rest of a larger file is not read. */
const META_BYTES_MAX = 65_536;

const versionShape = shape.object({ formatVersion: shape.integer(1) });
const metaShape = shape.object({
  /** The highest feature level (version of the stored formats) that the directory was used at. */
  formatVersion: shape.integer(1),
  brokerId: shape.integer(1, 0xffff),
  directoryId: shape.text,
  clusterId: shape.optional(shape.text),
  /** CRC-32C of the other fields; absent in directories from before the field existed. */
  checksum: shape.optional(shape.integer(0)),
});

/** Options of `BrokerDirectory.open`. */
export interface BrokerDirectoryOptions {
  readonly path: string;
  readonly brokerId: number;
  readonly fileSystem: FileSystem;
  readonly random: Random;
  /** The highest feature level that this build can read. */
  readonly featureLevelMax: number;
  /** Opens `<path>/kv`. Its lock keeps a second broker out of the directory. */
  openKeyValueStore(path: string): Promise<KeyValueStore>;
}

/**
 * The data directory of one broker, locked while it is open. Its identity is created with the
 * directory and never changes. It records the highest feature level that it was used at, so that an
 * older release refuses it instead of reporting damage.
 * Layout: meta.json (identity), kv/ (LevelDB), wal/ and groups/ (log store), indexes/.
 */
export class BrokerDirectory implements IdentityStore {
  readonly path: string;
  readonly keyValue: KeyValueStore;
  /** Identifies this start. `countStart` must have counted it before the broker registers. */
  readonly incarnation: string;
  readonly fileSystem: FileSystem;
  #identity: BrokerIdentity;
  #featureLevel: number;

  private constructor(options: {
    readonly path: string;
    readonly fileSystem: FileSystem;
    readonly keyValue: KeyValueStore;
    readonly meta: Meta;
    readonly incarnation: string;
  }) {
    this.path = options.path;
    this.fileSystem = options.fileSystem;
    this.keyValue = options.keyValue;
    this.#identity = options.meta.identity;
    this.#featureLevel = options.meta.featureLevel;
    this.incarnation = options.incarnation;
  }

  /**
   * Locks the directory, and creates it when it is missing. Rejects with DIRECTORY_IN_USE,
   * DIRECTORY_UNUSABLE (also when it belongs to another broker), STORAGE_DAMAGED, or
   * UNSUPPORTED_VERSION when a later release wrote to it.
   */
  static async open(options: BrokerDirectoryOptions): Promise<BrokerDirectory> {
    const { path, fileSystem } = options;
    try {
      await makeDurableDirectory(fileSystem, path);
    } catch (error) {
      throw unusable(path, error);
    }
    const keyValue = await options.openKeyValueStore(`${path}/kv`);
    try {
      const meta = await readOrMakeMeta(options);
      const { identity } = meta;
      if (identity.brokerId !== options.brokerId) {
        throw new CodedError(
          "DIRECTORY_UNUSABLE",
          `${path} belongs to broker ${identity.brokerId}, this one is ${options.brokerId}: ` +
            "check node.id and data.dir",
          { details: { directory: path, owner: identity.brokerId } },
        );
      }
      const incarnation = createIncarnation(await nextStartNumber(keyValue), options.random);
      return new BrokerDirectory({ path, fileSystem, keyValue, meta, incarnation });
    } catch (error) {
      await keyValue.close();
      throw error instanceof FileSystemError ? unusable(path, error) : error;
    }
  }

  /** Like `open`, but accepts any broker id and never creates the directory. */
  static async openExisting(
    options: Omit<BrokerDirectoryOptions, "brokerId">,
  ): Promise<BrokerDirectory> {
    const { path, fileSystem } = options;
    const bytes = await readMeta(fileSystem, path).catch((error: unknown) => {
      throw unusable(path, error);
    });
    if (bytes === undefined) {
      throw new CodedError("DIRECTORY_UNUSABLE", `${path} is not a broker's data directory`);
    }
    const { brokerId } = decodeMeta(bytes, options).identity;
    return BrokerDirectory.open({ ...options, brokerId });
  }

  /** Whether a broker or a restore has made its directory at this path. */
  static exists(fileSystem: FileSystem, path: string): Promise<boolean> {
    return fileSystem.exists(`${path}/${META_FILE}`).catch((error: unknown) => {
      throw unusable(path, error);
    });
  }

  /** The identity and level of the directory at this path, read without its lock; undefined if there is none. */
  static async metaAt(fileSystem: FileSystem, path: string): Promise<Meta | undefined> {
    const bytes = await readMeta(fileSystem, path);
    return bytes && decodeMeta(bytes, { path, featureLevelMax: Infinity });
  }

  get identity(): BrokerIdentity {
    return this.#identity;
  }

  /** The highest feature level of anything in the directory. */
  get featureLevel(): number {
    return this.#featureLevel;
  }

  /**
   * Records a higher level durably. The caller must await this before it writes anything in that
   * level's formats. One call at a time.
   */
  async raiseFeatureLevel(level: number): Promise<void> {
    if (level <= this.#featureLevel) return;
    await writeMeta(this.fileSystem, this.path, { identity: this.#identity, featureLevel: level });
    this.#featureLevel = level;
  }

  /**
   * Must precede opening the log store, which writes today's forms even before the cluster has
   * migrated. The mark stays as low as it can, so that the directory's release can take it back.
   */
  markForLogStore(): Promise<void> {
    return this.raiseFeatureLevel(STORED_LEVEL.logStore);
  }

  /** Records the cluster id if there is none yet. Rejects another id with CLUSTER_ID_MISMATCH. */
  async adoptCluster(clusterId: string): Promise<void> {
    const { identity } = this;
    if (identity.clusterId === clusterId) return;
    if (identity.clusterId !== undefined) {
      throw new CodedError(
        "CLUSTER_ID_MISMATCH",
        `${this.path} belongs to cluster ${identity.clusterId}, not to ${clusterId}: give this broker an ` +
          "empty directory, or the addresses of its own cluster",
        { details: { directory: this.path, clusterId: identity.clusterId } },
      );
    }
    await this.changeCluster(clusterId);
  }

  /** Overwrites the cluster id durably. A recovery needs this: it gives the cluster a new id. */
  async changeCluster(clusterId: string): Promise<void> {
    const adopted = { ...this.#identity, clusterId };
    const { featureLevel } = this;
    await writeMeta(this.fileSystem, this.path, { identity: adopted, featureLevel });
    this.#identity = adopted;
  }

  /** Closes the key-value store and with it releases the lock. */
  close(): Promise<void> {
    return this.keyValue.close();
  }
}

/** Contents of meta.json. */
interface Meta {
  readonly identity: BrokerIdentity;
  readonly featureLevel: number;
}

async function readOrMakeMeta(options: BrokerDirectoryOptions): Promise<Meta> {
  const { path, fileSystem, brokerId, random } = options;
  const bytes = await readMeta(fileSystem, path);
  if (bytes === undefined) {
    if (await fileSystem.exists(`${path}/wal`)) {
      throw new CodedError(
        "STORAGE_DAMAGED",
        `${path} has logs but no ${META_FILE}: restore the file, or start with an empty directory`,
      );
    }
    const identity = { brokerId, directoryId: randomUuid(random), clusterId: undefined };
    const meta = { identity, featureLevel: STORED_LEVEL.first };
    await writeMeta(fileSystem, path, meta);
    return meta;
  }
  return decodeMeta(bytes, options);
}

function decodeMeta(
  bytes: Uint8Array,
  options: Pick<BrokerDirectoryOptions, "path" | "featureLevelMax">,
): Meta {
  const { path } = options;
  // Checked first: a later release may have changed the other fields.
  const version = decodeJson(bytes, versionShape);
  if (!version.ok) throw damagedMeta(path, version.reason);
  const featureLevel = version.value.formatVersion;
  if (featureLevel > options.featureLevelMax) {
    throw new CodedError(
      "UNSUPPORTED_VERSION",
      `${path}/${META_FILE} at byte 0: a release of feature level ${featureLevel} wrote to this ` +
        `directory, this one reads up to ${options.featureLevelMax}; start that release, or ` +
        "restore the file if it is damaged",
    );
  }
  const decoding = decodeJson(bytes, metaShape);
  if (!decoding.ok) {
    throw damagedMeta(path, decoding.reason);
  }
  const { directoryId, clusterId, checksum } = decoding.value;
  const meta = {
    identity: { brokerId: decoding.value.brokerId, directoryId, clusterId },
    featureLevel,
  };
  // A damaged id can still be valid JSON. The broker would then run under a wrong identity.
  if (checksum !== undefined && checksum !== checksumOf(meta)) {
    throw damagedMeta(path, "it fails its checksum");
  }
  return meta;
}

function checksumOf({ identity, featureLevel }: Meta): number {
  const { brokerId, directoryId, clusterId } = identity;
  const fields: unknown[] = [brokerId, directoryId, clusterId ?? null];
  // At the first level, the stored checksum does not cover the level.
  if (featureLevel > STORED_LEVEL.first) fields.push(featureLevel);
  return crc32c(encodeJson(fields));
}

function damagedMeta(path: string, reason: string): CodedError {
  return new CodedError(
    "STORAGE_DAMAGED",
    `${path}/${META_FILE} at byte 0: ${reason}; restore the file or replace this broker`,
  );
}

async function readMeta(fileSystem: FileSystem, path: string): Promise<Uint8Array | undefined> {
  const file = `${path}/${META_FILE}`;
  if (!(await fileSystem.exists(file))) return undefined;
  const handle = await fileSystem.open(file, "read");
  try {
    const sizeBytes = Math.min(await handle.sizeBytes(), META_BYTES_MAX);
    const bytes = new Uint8Array(sizeBytes);
    const readBytes = await handle.read(bytes, 0);
    return bytes.subarray(0, readBytes);
  } finally {
    await handle.close();
  }
}

/**
 * Writes a temporary file, syncs it, renames it and syncs the directory: after a crash the file is
 * either the old or the new one.
 */
async function writeMeta(fileSystem: FileSystem, path: string, content: Meta): Promise<void> {
  const temporary = `${path}/${META_FILE}.new`;
  if (await fileSystem.exists(temporary)) await fileSystem.remove(temporary);
  const handle = await fileSystem.open(temporary, "exclusive");
  try {
    const { identity, featureLevel: formatVersion } = content;
    const meta = { formatVersion, ...identity, checksum: checksumOf(content) };
    await handle.write([encodeJson(meta)], 0);
    await handle.dataSync();
  } finally {
    await handle.close();
  }
  await fileSystem.rename(temporary, `${path}/${META_FILE}`);
  await fileSystem.syncDirectory(path);
}

function unusable(path: string, error: unknown): CodedError {
  const reason = messageOf(error);
  return new CodedError(
    "DIRECTORY_UNUSABLE",
    `the data directory ${path} cannot be used: ${reason}`,
    { details: { directory: path, subcode: SUBCODE.directoryRefused }, cause: error },
  );
}
