import { ManualTime } from "@stratalog/base/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { keepAlive } from "./keepalive.ts";

const SILENT_MS = 10_000;
const MIB = 1024 * 1024;

let time: ManualTime;
let socket: { bytesRead: number; bytesWritten: number };
let pingCount: number;
let endedAtMs: number | undefined;
let session: { destroyed: boolean; ping: () => boolean; destroy: () => void };
let stop: () => void;

beforeEach(() => {
  time = new ManualTime();
  socket = { bytesRead: 0, bytesWritten: 0 };
  pingCount = 0;
  endedAtMs = undefined;
  session = {
    destroyed: false,
    ping: () => {
      pingCount++;
      return true;
    },
    destroy: () => {
      endedAtMs = time.monotonicMs();
    },
  };
  stop = keepAlive(session, socket, { timers: time, silentMs: SILENT_MS });
});

describe("keepAlive", () => {
  it("sends no ping while bytes arrive", () => {
    for (let second = 0; second < 100; second++) {
      socket.bytesRead += 10;
      time.advance(1_000);
    }
    expect([pingCount, endedAtMs]).toEqual([0, undefined]);
  });

  it("ends a connection that stays silent when it is asked", () => {
    time.advance(100_000);
    expect([pingCount, endedAtMs]).toEqual([1, 30_000]);
    expect(time.pendingCount).toBe(0);
  });

  it("accepts any byte as an answer", () => {
    for (let round = 0; round < 10; round++) {
      time.advance(SILENT_MS + 19_000);
      socket.bytesRead += 1;
      time.advance(1_000);
    }
    expect([pingCount, endedAtMs]).toEqual([10, undefined]);
  });

  it("waits until a slow line has carried what was written before the ping", () => {
    socket.bytesWritten += 2 * MIB;
    time.advance(SILENT_MS + 20_000 + 30_000);
    expect(endedAtMs).toBeUndefined();
    time.advance(10_000);
    expect(endedAtMs).toBeDefined();
  });

  it.each([
    ["silence", SILENT_MS],
    ["the ping", SILENT_MS + 20_000],
  ])("does not read the counters of a session that was destroyed during %s", (_, endMs) => {
    time.advance(endMs - 1);
    session.destroyed = true;
    const unbound = (): never => {
      throw new Error("The socket has been disconnected from the Http2Session");
    };
    Object.defineProperties(socket, {
      bytesRead: { get: unbound },
      bytesWritten: { get: unbound },
    });
    time.advance(SILENT_MS);
    expect([endedAtMs, time.pendingCount]).toEqual([undefined, 0]);
  });

  it("leaves no timer behind", () => {
    stop();
    expect(time.pendingCount).toBe(0);
  });
});
