import { get, type IncomingMessage } from "node:http";
import { get as getTls } from "node:https";
import { decodeTextFile } from "@stratalog/base";

const DOWNLOAD_MS = 3_000;
const DOWNLOAD_BYTES_MAX = 1024 * 1024;

/**
 * Downloads a small text. `ca` replaces the authorities that Node trusts, which `fetch` cannot do.
 * A redirect fails, because it could lead to an address without TLS.
 */
export async function download(address: string, ca: string | undefined): Promise<string> {
  const url = new URL(address);
  const options = {
    ...(ca !== undefined && { ca }),
    // Firewalls in front of issuers refuse requests without an agent.
    headers: { accept: "*/*", "user-agent": "stratalog", connection: "close" },
    signal: AbortSignal.timeout(DOWNLOAD_MS),
  };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    (url.protocol === "https:" ? getTls : get)(url, options, resolve).on("error", reject);
  });
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of response as AsyncIterable<Uint8Array>) {
    sizeBytes += chunk.length;
    if (sizeBytes > DOWNLOAD_BYTES_MAX) throw new Error(`more than ${DOWNLOAD_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  const { statusCode = 0 } = response;
  if (statusCode < 200 || statusCode >= 300) throw new Error(`HTTP status ${statusCode}`);
  return decodeTextFile(Buffer.concat(chunks));
}
