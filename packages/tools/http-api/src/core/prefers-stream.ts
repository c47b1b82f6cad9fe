const STREAM_TYPE = "text/event-stream";
const PAGE_TYPE = "application/json";

/**
 * Whether the header `Accept` prefers server-sent events to a page. The higher `q` wins, and then
 * the type that is named first. Generated clients name both types, and would wait for ever for the
 * end of a stream.
 */
export function prefersStream(accept = ""): boolean {
  let best = { type: PAGE_TYPE, quality: 0 };
  for (const range of accept.toLowerCase().split(",")) {
    const type = range.split(";", 1)[0]?.trim();
    if (type !== STREAM_TYPE && type !== PAGE_TYPE) continue;
    const quality = Number(/;\s*q=([\d.]+)/.exec(range)?.[1] ?? 1);
    if (quality > best.quality) best = { type, quality };
  }
  return best.type === STREAM_TYPE;
}
