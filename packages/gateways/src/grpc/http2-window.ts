import type { Server } from "@grpc/grpc-js";
import { isObject, privateField } from "./grpc-internals.ts";

/** Sizes that the server announces, in bytes. */
export interface Http2Settings {
  /** Unread data of one stream. */
  readonly streamWindowBytes: number;
  /** Unread data of one connection. */
  readonly connectionWindowBytes: number;
  /** Headers of one call. */
  readonly headerListBytes: number;
}

/** Default sizes. HTTP/2's default window would limit a producer to 64 KiB per round trip. */
export const HTTP2_SETTINGS: Http2Settings = {
  streamWindowBytes: 4 * 1024 * 1024,
  connectionWindowBytes: 8 * 1024 * 1024,
  headerListBytes: 16 * 1024,
};

/** The part of a Node HTTP/2 session used here. */
export interface Http2Session {
  setLocalWindowSize(bytes: number): void;
  once(event: "localSettings" | "close", listener: () => void): unknown;
  once(event: "error", listener: (error: NodeJS.ErrnoException) => void): unknown;
  /** Refuses new calls, and closes the session when its open calls have ended. */
  close(): void;
  destroy(error?: Error): void;
  readonly destroyed: boolean;
  ping(onAnswer: () => void): boolean;
  readonly socket: {
    readonly bytesRead: number;
    readonly bytesWritten: number;
    readonly remoteAddress?: string | undefined;
  };
}

/** The part of a Node HTTP/2 server used here. */
interface Http2Server {
  on(event: "session", listener: (session: Http2Session) => void): unknown;
}

/**
 * Raises the receive windows of a server, for which grpc-js has no option, through two private
 * fields. Returns false with a version that lacks them; the server then works, but slower for
 * distant producers. A test checks the installed version. Must be called before the server has
 * listeners.
 */
export function raiseWindows(server: Server, settings: Http2Settings): boolean {
  const options = privateField(server, "commonServerOptions");
  if (!isObject(options)) return false;
  const known = isObject(options["settings"]) ? options["settings"] : {};
  options["settings"] = {
    ...known,
    initialWindowSize: settings.streamWindowBytes,
    maxHeaderListSize: settings.headerListBytes,
  };
  return true;
}

/**
 * Calls back for each connection to the server's current listeners. Returns false when this version
 * of grpc-js does not allow it.
 */
export function onSession(server: Server, listener: (session: Http2Session) => void): boolean {
  const servers = privateField(server, "http2Servers");
  if (!(servers instanceof Map) || servers.size === 0) return false;
  for (const http2Server of servers.keys() as Iterable<unknown>) {
    if (!isHttp2Server(http2Server)) return false;
    http2Server.on("session", listener);
  }
  return true;
}

function isHttp2Server(value: unknown): value is Http2Server {
  return isObject(value) && typeof value["on"] === "function";
}
