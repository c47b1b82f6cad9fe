import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { buffer } from "node:stream/consumers";

/** The headers by which the console's own pages call. */
export const OWN = { "content-type": "application/json", "stratalog-console": "1" };
export const CALLS = "POST /api/v1/calls";

/** By `node:http`, because `fetch` rewrites Host and Origin. */
export async function ask(
  base: string,
  line: string,
  headers: object = {},
  body: unknown = { calls: [] },
) {
  const [method, path] = line.split(" ");
  const sent = request(base, { method, path, headers: { ...headers }, agent: false });
  sent.end(method === "POST" ? JSON.stringify(body) : undefined);
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return { status: response.statusCode, headers: response.headers, body: await buffer(response) };
}

/** The error code of each call, or "OK". */
export async function codesOf(base: string, body: object, headers = {}): Promise<string[]> {
  const { outcomes } = JSON.parse(
    String((await ask(base, CALLS, { ...OWN, ...headers }, body)).body),
  );
  return outcomes.map(({ error }: { error?: { code: string } }) => error?.code ?? "OK");
}
