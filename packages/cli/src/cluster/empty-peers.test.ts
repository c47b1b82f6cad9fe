import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { checkPeersEmpty } from "./empty-peers.ts";

async function peer(membership: string): Promise<string> {
  const server = createServer((_request, response) => response.end(`${membership}\n`));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function check(...lines: string[]): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "stratalog-peers-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const peersFile = join(folder, "peers");
  await writeFile(peersFile, lines.join("\n"));
  await checkPeersEmpty({ peersFile } as never, { signal: new AbortController().signal } as never);
}

it("one peer with data prevents a restore", async () => {
  const [empty, member] = [await peer("none"), await peer("member")];
  await check();
  await check(empty);
  await expect(check(empty, member)).rejects.toThrow(`${new URL(member).host} has the data`);
});

it("a peer must be given as a URL", async () => {
  await expect(check("127.0.0.1")).rejects.toMatchObject({ code: "INVALID_CONFIG" });
});
