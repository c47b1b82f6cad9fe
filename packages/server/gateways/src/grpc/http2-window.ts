import type { EventEmitter } from "node:events";
import type { IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream } from "node:http2";
import type { Server } from "@grpc/grpc-js";
import { isObject, privateField } from "./grpc-internals.ts";
import { limitTimeout } from "./limit-timeout.ts";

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

/** What a listener does with its connections and streams before grpc-js does. */
interface Http2Hooks {
  onSession(session: ServerHttp2Session): void;
  /** Returns true to keep a stream from grpc-js. */
  takesStream(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): boolean;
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
 * Adds hooks to the server's current listeners. Returns false when this version of grpc-js does not
 * allow it.
 */
export function hookHttp2(server: Server, hooks: Http2Hooks): boolean {
  const servers = privateField(server, "http2Servers");
  if (!(servers instanceof Map) || servers.size === 0) return false;
  for (const http2Server of servers.keys() as Iterable<unknown>) {
    if (!isEmitter(http2Server)) return false;
    const ofLibrary = http2Server.listeners("stream");
    http2Server.removeAllListeners("stream");
    http2Server.on("session", (session: ServerHttp2Session) => hooks.onSession(session));
    http2Server.on("stream", (...event: Parameters<Http2Hooks["takesStream"]>) => {
      limitTimeout(event[1]);
      if (hooks.takesStream(...event)) return;
      for (const listener of ofLibrary) Reflect.apply(listener, http2Server, event);
    });
  }
  return true;
}

function isEmitter(value: unknown): value is EventEmitter {
  return isObject(value) && typeof value["on"] === "function";
}
