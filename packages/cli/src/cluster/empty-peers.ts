import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { CodedError, decodeTextFile, messageOf } from "@stratalog/base";
import { download } from "@stratalog/broker";
import type { CliContext } from "../shared/cli-context.ts";
import { readPem } from "../shared/tls-options.ts";
import type { RestoreOnceOptions } from "./restore-options.ts";

/** How long brokers that start together with this one have to open their HTTP port. */
const WAIT_MS = 30_000;
const POLL_MS = 1_000;

/**
 * Rejects unless every broker of `--peers-file` says that it belongs to no cluster. Silence is not
 * enough, because `restore-once` keeps a broker with the lost cluster's data from starting.
 */
export async function checkPeersEmpty(
  { peersFile, tlsCa }: RestoreOnceOptions,
  { signal }: CliContext,
): Promise<void> {
  if (peersFile === undefined) return;
  const peers = await readPeers(peersFile);
  const ca = tlsCa === undefined ? undefined : await readPem(tlsCa);
  const objections = await Promise.all(peers.map((peer) => objectionOf(peer, ca, signal)));
  const reasons = objections.filter((reason) => reason !== undefined);
  if (reasons.length === 0) return;
  throw new CodedError(
    "INVALID_REQUEST",
    `a restore could create a second cluster: ${reasons.join("; ")}. If any broker still has its ` +
      "data, recover from that. Otherwise start all other brokers with empty directories",
  );
}

async function readPeers(path: string): Promise<readonly URL[]> {
  try {
    const lines = decodeTextFile(await readFile(path)).match(/\S+/g) ?? [];
    return lines.map((line) => {
      if (!/^https?:\/\//.test(line)) throw new Error(`${line} is no URL like https://host:9644`);
      return new URL("/membership", line);
    });
  } catch (cause) {
    throw new CodedError("INVALID_CONFIG", `--peers-file ${path}: ${messageOf(cause)}`, { cause });
  }
}

async function objectionOf(
  peer: URL,
  ca: string | undefined,
  signal: AbortSignal,
): Promise<string | undefined> {
  const timeout = AbortSignal.timeout(WAIT_MS);
  for (;;) {
    try {
      const answer = await download(peer.href, ca);
      return answer.trim() === "none" ? undefined : `${peer.host} has the data of a cluster`;
    } catch (error) {
      if (timeout.aborted) return `${peer.host} does not answer (${messageOf(error)})`;
      await sleep(POLL_MS, undefined, { signal });
    }
  }
}
