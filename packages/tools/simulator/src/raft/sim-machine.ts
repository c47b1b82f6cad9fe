import type { Frame, GroupListener, GroupRole, InstalledSnapshot } from "@stratalog/raft-host";

/** State of a simulated state machine: a digest over all applied entries. */
export interface MachineState {
  readonly index: number;
  readonly digest: number;
}

/** Events of a simulated state machine. */
export interface MachineWorld {
  onRole(state: GroupRole): void;
  onCommitted(frames: readonly Frame[]): void;
  /** Stores a received snapshot; resolves once it is durable. */
  storeSnapshot(state: MachineState): Promise<void>;
  /** A restored state, to compare with the committed entries. */
  onRestored(state: MachineState): void;
}

/** The index as a 64-bit float, then the 32-bit digest. */
const SNAPSHOT_BYTES = 12;

/** Extends a digest by one frame, with FNV-1a. */
export function digestFrame(digest: number, frame: Frame): number {
  let hash = Math.imul(digest ^ frame.index, 0x01000193) >>> 0;
  hash = Math.imul(hash ^ frame.term, 0x01000193) >>> 0;
  for (const byte of frame.payload) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  return hash;
}

/**
 * A listener whose state is a digest of its history. With `hasSnapshots` it creates and restores
 * snapshots.
 */
export function createMachine(
  world: MachineWorld,
  initial: MachineState,
  hasSnapshots: boolean,
): GroupListener & { readonly state: MachineState } {
  let state = initial;
  const listener = {
    get state() {
      return state;
    },
    onCommitted(frames: readonly Frame[]): void {
      for (const frame of frames) {
        state = { index: frame.index, digest: digestFrame(state.digest, frame) };
      }
      world.onCommitted(frames);
    },
    onRole: (role: GroupRole) => world.onRole(role),
  };
  if (!hasSnapshots) return listener;
  return {
    ...listener,
    get state() {
      return state;
    },
    createSnapshot: () => encodeState(state),
    onSnapshot(snapshot: InstalledSnapshot): Promise<void> {
      state = decodeState(snapshot.data);
      world.onRestored(state);
      return world.storeSnapshot(state);
    },
  };
}

function encodeState({ index, digest }: MachineState): Uint8Array {
  const bytes = new Uint8Array(SNAPSHOT_BYTES);
  const view = new DataView(bytes.buffer);
  view.setFloat64(0, index);
  view.setUint32(8, digest);
  return bytes;
}

function decodeState(bytes: Uint8Array): MachineState {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return { index: view.getFloat64(0), digest: view.getUint32(8) };
}
