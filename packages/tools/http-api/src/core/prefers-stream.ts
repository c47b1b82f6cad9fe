/**
 * Whether the header `Accept` asks for server-sent events instead of a page. The higher `q` wins,
 * and a tie gives a stream. Generated clients are the exception: they list every type
 * of the OpenAPI document in its order, and would wait for ever for the end of a stream.
 */
export function prefersStream(accept = ""): boolean {
  const qualities = new Map<string | undefined, number>();
  for (const range of accept.toLowerCase().split(",")) {
    qualities.set(range.split(";", 1)[0]?.trim(), Number(/;\s*q=([\d.]+)/.exec(range)?.[1] ?? 1));
  }
  const stream = qualities.get("text/event-stream") ?? 0;
  const page = qualities.get("application/json") ?? 0;
  if (stream !== page) return stream > page;
  const [first] = qualities.keys();
  return stream > 0 && !(first === "application/json" && qualities.has("application/problem+json"));
}
