import { Socket } from "node:net";
import { credentials } from "@grpc/grpc-js";
import { machineClock } from "@stratalog/base";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { WatchedCredentials } from "./watched-credentials.ts";

beforeEach(() => {
  vi.useFakeTimers();
  vi.spyOn(machineClock, "monotonicMs").mockImplementation(() => Date.now());
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

it("end a connection that is silent, and none on which bytes come", async () => {
  const target = { scheme: "dns", path: "broker.test:9095" };
  const watched = new WatchedCredentials(credentials.createInsecure(), 10_000);
  const [silent, slow] = [new Socket(), new Socket()];
  for (const socket of [silent, slow]) {
    socket.on("error", () => {});
    const connector = watched._createSecureConnector(target, {});
    expect(await connector.connect(socket)).toEqual({ socket, secure: false });
  }
  let bytesRead = 0;
  Object.defineProperty(slow, "bytesRead", { get: () => bytesRead });
  for (let second = 0; second < 60; second++) {
    bytesRead += 100;
    vi.advanceTimersByTime(1_000);
  }
  expect([silent.destroyed, slow.destroyed]).toEqual([true, false]);
  slow.destroy();
});

it("wrap the credentials of this version of grpc-js, and none with other private methods", () => {
  expect(WatchedCredentials.canWrap(credentials.createInsecure())).toBe(true);
  expect(WatchedCredentials.canWrap(credentials.createSsl())).toBe(true);
  const older = Object.create({ _isSecure() {}, _equals() {}, _getConnectionOptions() {} });
  expect(WatchedCredentials.canWrap(older)).toBe(false);
});
