/**
 * A proxy answers HTTP/2's pings itself, so only a stream's own messages show that it is alive.
 * Traefik even holds the end of a stream back until the client writes to it. So a stream that has
 * been silent for this long gets a request which a broker must answer.
 */
export const PROBE_AFTER_MS = 10_000;
