import { present } from "@stratalog/base";
import { type Frame, FileSystemError, type SegmentInfo } from "@stratalog/log-store";
import { decodeFrame, GroupLog, type MemoryFileSystem } from "@stratalog/log-store/testing";
import type { PartitionReplicaOptions } from "@stratalog/partition";
import { must } from "@stratalog/simulator";
import { segmentFileName } from "../../../packages/log/log-store/src/core/file-names.ts";
import { lastIndexOf } from "../../../packages/log/log-store/src/core/gap-frame.ts";
import { SEGMENT_HEADER_BYTES } from "../../../packages/log/log-store/src/core/segment-format.ts";
import { ChangingCluster } from "./changing-cluster.ts";
import { openedSegment } from "./opened-segment.ts";
import { DATA_DIRECTORY, type SimulatedMachine } from "./simulated-machine.ts";

const SECTOR_BYTES = 512;
/** Limits of a log store under which reads come from the disk, and records are soon checkpointed. */
export const AGING_LIMITS = { tailCacheBytes: 2_048, checkpointIntervalMs: 1_000 };
/** The only partition of most tests. */
const ORDERS = "orders/0";

type Opener = ReturnType<ReturnType<NonNullable<SimulatedMachine["wrapPartitions"]>>>;

/** An open replica in a broker's process. */
export interface OpenReplica {
  readonly id: number;
  readonly log: GroupLog;
  readonly hosted: Awaited<ReturnType<Opener>>;
}

/** A frame, which is in the bytes [position, endPosition) of a file in its plain form. */
export interface StoredFrame {
  readonly frame: Frame;
  readonly lastIndex: number;
  readonly segment: SegmentInfo;
  readonly path: string;
  readonly position: number;
  readonly endPosition: number;
}

/** A cluster whose replicas and segment files can be looked into, and whose sectors can go bad. */
export class InspectedCluster extends ChangingCluster {
  /** The default size of segments, from the next start on. No setting allows one so small. */
  segmentBytes: number | undefined;
  /** The limits of each replica, from the next start on. */
  partitionLimits: PartitionReplicaOptions["limits"];
  onOpen: ((replica: OpenReplica) => void) | undefined;
  readonly #replicas = new Map<string, Map<number, OpenReplica>>();
  /** The positions of unreadable sectors, by broker and path. They outlast a process. */
  readonly #badSectors = new Map<string, number[]>();

  constructor(options: ConstructorParameters<typeof ChangingCluster>[0]) {
    super({ ...options, world: "closed" });
    for (const machine of this.machines) {
      machine.wrapPartitions = (opener) => (deps) => {
        const { segmentBytes } = this;
        const own = segmentBytes === undefined ? {} : { segmentBytes, segmentMs: segmentBytes / 3 };
        return this.#watched(
          machine.id,
          opener({
            ...deps,
            limits: { ...deps.limits, ...this.partitionLimits },
            defaults: { ...deps.defaults, ...own },
          }),
        );
      };
    }
    this.onLaunch = ({ id }, { fileSystem }) => this.#failBadSectors(id, fileSystem);
  }

  #watched(id: number, open: Opener): Opener {
    return async (place) => {
      const [hosted, { log }] = [await open(place), place];
      const replicas = this.replicasOf(`${place.topic.name}/${place.partition.partition}`);
      must(log instanceof GroupLog, "a broker keeps its logs in a log store");
      replicas.set(id, { id, log, hosted });
      this.onOpen?.({ id, log, hosted });
      const close: typeof hosted.close = (reason) => {
        if (replicas.get(id)?.log === log) replicas.delete(id);
        return hosted.close(reason);
      };
      return { ...hosted, close };
    };
  }

  #failBadSectors(id: number, fileSystem: MemoryFileSystem): void {
    const open = fileSystem.open.bind(fileSystem);
    fileSystem.open = async (path, mode, writes) => {
      const file = await open(path, mode, writes);
      if (mode === "exclusive") this.#badSectors.delete(`${id}${path}`);
      const read = file.read.bind(file);
      file.read = (target, from) => {
        const isRead = (at: number) => at < from + target.length && from < at + SECTOR_BYTES;
        if (!this.#badSectors.get(`${id}${path}`)?.some(isRead)) return read(target, from);
        return Promise.reject(new FileSystemError("EIO", "read", path));
      };
      return file;
    };
  }

  override crash(id: number): void {
    for (const replicas of this.#replicas.values()) replicas.delete(id);
    super.crash(id);
  }

  /** The replicas of a partition that are open now, by broker. */
  replicasOf(name: string): Map<number, OpenReplica> {
    const replicas = this.#replicas.get(name) ?? new Map<number, OpenReplica>();
    this.#replicas.set(name, replicas);
    return replicas;
  }

  get replicas(): ReadonlyMap<number, OpenReplica> {
    return this.replicasOf(ORDERS);
  }

  replica(id: number, name = ORDERS): OpenReplica {
    return present(this.replicasOf(name).get(id), `a replica on broker ${id}`);
  }

  pathOf({ log }: OpenReplica, { baseIndex, generation }: SegmentInfo): string {
    const folder = `${DATA_DIRECTORY}/groups/${log.descriptor.group}-${log.descriptor.replicaEpoch}`;
    return `${folder}/${segmentFileName(baseIndex, "seg", generation)}`;
  }

  /** A replica's frames on its disk. Of a damaged segment, those in front of the damage. */
  frames(id: number, name = ORDERS): readonly StoredFrame[] {
    const replica = this.replica(id, name);
    const { group } = replica.log.descriptor;
    const files = this.diskOf(id).fileSystem.files();
    return replica.log.segments().flatMap((segment) => {
      const path = this.pathOf(replica, segment);
      const bytes = openedSegment(group, segment, present(files.get(path), path));
      const stored: StoredFrame[] = [];
      for (let [position, lastIndex] = [SEGMENT_HEADER_BYTES, segment.baseIndex - 1]; ;) {
        const decoded = decodeFrame(group, bytes, position);
        if (!decoded.ok || decoded.frame.index !== lastIndex + 1) return stored;
        const { frame, endPosition } = decoded;
        lastIndex = lastIndexOf(frame);
        stored.push({ frame, lastIndex, segment, path, position, endPosition });
        position = endPosition;
      }
    });
  }

  /** Whether a replica's disk has and can read each entry of its segments from an offset on. */
  isIntact(id: number, name = ORDERS, fromOffset = 0): boolean {
    const frames = this.frames(id, name).filter(({ segment }) => segment.baseOffset >= fromOffset);
    const isWhole = (segment: SegmentInfo): boolean =>
      segment.baseOffset < fromOffset ||
      segment.lastIndex < segment.baseIndex ||
      frames.some((each) => each.segment === segment && each.endPosition === segment.sizeBytes);
    const isReadable = frames.every(({ path }) => !this.#badSectors.has(`${id}${path}`));
    return isReadable && this.replica(id, name).log.segments().every(isWhole);
  }

  /** Makes the sector that begins at a position unreadable. */
  loseSector(id: number, path: string, position: number): void {
    const key = `${id}${path}`;
    this.#badSectors.set(key, [...(this.#badSectors.get(key) ?? []), position]);
  }

  /** The brokers' reasons for giving a replica up. */
  get losses(): readonly string[] {
    return this.machines.flatMap(({ errors }) =>
      errors.filter((line) => line.startsWith("damaged replica")),
    );
  }
}
