import { type OnReadOpts, Socket, type SocketConstructorOpts } from "node:net";

/** Provides the memory that a socket is read into. */
export interface SocketReading {
  /** Where the next bytes go; never empty. */
  target(): Uint8Array;
  /** `count` bytes were written to the start of the target. */
  filled(count: number): void;
}

const SPARE_BYTES = 256 * 1024;

/** The part of Node's connection handle that is used here. */
interface Handle {
  useUserBuffer(memory: Uint8Array): void;
}

/**
 * Reads an accepted connection into the reader's memory. Returns the socket to use from here on.
 *
 * Node does this for sockets that dial (`onread`), but not for those that a server accepts: these
 * get new memory for each 64 KiB, which must be joined afterwards. So this function moves the
 * connection's handle, a private field, into a new socket. Where that has no effect, and with TLS,
 * the bytes are copied as they arrive.
 */
export function readSocket(accepted: Socket, reading: SocketReading): Socket {
  const socket = moveHandle(accepted, reading) ?? accepted;
  // A socket that honours `onread` emits no data.
  return socket.on("data", (chunk: Uint8Array) => copyInto(reading, chunk)).resume();
}

/** Returns undefined, and leaves `accepted` as it was, if the connection does not move. */
function moveHandle(accepted: Socket, reading: SocketReading): Socket | undefined {
  const handle = handleOf(accepted);
  if (handle === undefined) return undefined;
  // Node's types lack this option; Node's own cluster module uses it the same way.
  const options = { handle, onread: readsInto(reading) } as unknown as SocketConstructorOpts;
  Reflect.set(accepted, "_handle", null);
  // The public `pending` says that a socket has no connection.
  const moved = accepted.pending ? trySocket(options) : undefined;
  if (moved === undefined || moved.pending) {
    Reflect.set(accepted, "_handle", handle);
    return undefined;
  }
  // Without its handle this closes no connection; the server counts the socket as gone.
  accepted.destroy();
  return moved;
}

/** Node 26.15 crashes if `onread` gives it shared memory, so bytes for such a target are copied. */
function readsInto(reading: SocketReading): OnReadOpts {
  let spare: Uint8Array | undefined;
  return {
    buffer: (): Uint8Array => {
      const target = reading.target();
      const isShared = target.buffer instanceof SharedArrayBuffer;
      return isShared ? (spare ??= new Uint8Array(SPARE_BYTES)) : target;
    },
    callback: (count, memory): boolean => {
      if (memory === spare) copyInto(reading, memory.subarray(0, count));
      else reading.filled(count);
      return true;
    },
  };
}

function trySocket(options: SocketConstructorOpts): Socket | undefined {
  try {
    return new Socket(options);
  } catch {
    // This version of Node refuses the undocumented option.
    return undefined;
  }
}

function copyInto(reading: SocketReading, chunk: Uint8Array): void {
  let position = 0;
  while (position < chunk.length) {
    const target = reading.target();
    const part = chunk.subarray(position, position + target.length);
    target.set(part);
    reading.filled(part.length);
    position += part.length;
  }
}

/** The handle of a plain TCP connection whose socket holds no unread bytes. */
function handleOf(socket: Socket): Handle | undefined {
  if (socket.constructor !== Socket || socket.readableLength > 0) return undefined;
  // The type does not have the private field: the value is checked as unknown.
  const handle = (socket as unknown as { readonly _handle?: unknown })._handle;
  return isHandle(handle) ? handle : undefined;
}

function isHandle(value: unknown): value is Handle {
  return (
    typeof value === "object" &&
    value !== null &&
    "useUserBuffer" in value &&
    typeof value.useUserBuffer === "function"
  );
}
