import { eventually } from "../../test/kit/waits/eventually.ts";

const ANSWER_MS_MAX = 20_000;
/** Long enough for several JVMs to start on a busy machine. */
const WAIT_MS_MAX = 240_000;

/** Repeats a request to a port on loopback until it succeeds, and gives the answer's JSON. */
export async function restCall<Answer>(
  port: number,
  request: `${"GET" | "POST" | "PUT" | "DELETE"} /${string}`,
  body?: unknown,
): Promise<Answer> {
  const [method = "", path] = request.split(" ");
  let text = "";
  await eventually(
    request,
    async () => {
      const response = await fetch(`http://127.0.0.1:${port}${path}`, {
        method,
        headers: { "content-type": "application/json" },
        signal: AbortSignal.timeout(ANSWER_MS_MAX),
        ...(body !== undefined && { body: JSON.stringify(body) }),
      }).catch(() => undefined);
      text = (await response?.text()) ?? "";
      return response?.ok === true;
    },
    { waitMs: WAIT_MS_MAX },
  );
  return JSON.parse(text) as Answer;
}
