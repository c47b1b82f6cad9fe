import type { Stage } from "./stage-model.ts";

/** A record of a device. Each type has a topic, and `serial` counts the records of both. */
export interface Signal {
  readonly type: "beats" | "moves";
  readonly serial: number;
}

/** What the first stage says about a device. */
export interface Sighting {
  readonly type: "alive" | "silent" | "lost";
  /** The serial of the last heartbeat. */
  readonly beat: number;
  /** The serial of the last move, unless that has expired. */
  readonly move: number | null;
}

/** The sightings of a device up to a pause. */
export interface Report {
  readonly sightings: readonly Sighting[];
  readonly timestamp: number;
}

const SILENCE_MS = 500;
/** This is odd and timestamps are even, because nothing orders equal deadlines of one key. */
const MOVE_MS = 751;
/**
 * After a backlog, a key's expiries may be late by its longest duration. This one is longer still,
 * so each of them is due before the report that it belongs to.
 */
const REPORT_MS = 800;

/** The time from a device's last record to its last report. */
export const LAST_REPORT_MS: number = 2 * SILENCE_MS + REPORT_MS;

/** Joins heartbeats with moves. A device without heartbeats becomes silent, and then lost. */
export const watching: Stage<Signal, number, Sighting> = {
  onRecord: ({ type, serial }, states) => {
    if (type === "moves") {
      states.set("move", serial, { expiresInMs: MOVE_MS });
      return [];
    }
    states.delete("lost");
    states.set("silent", serial, { expiresInMs: SILENCE_MS });
    return [{ type: "alive", beat: serial, move: states.get("move") ?? null }];
  },
  onExpiry: ({ name, state: beat }, states) => {
    if (name !== "silent" && name !== "lost") return [];
    if (name === "silent") states.set("lost", beat, { expiresInMs: SILENCE_MS });
    return [{ type: name, beat, move: states.get("move") ?? null }];
  },
};

/** Collects the results of `watching` into sessions. */
export const reporting: Stage<Sighting, readonly Sighting[], Report> = {
  onRecord: (sighting, states) => {
    states.set("open", [...(states.get("open") ?? []), sighting], { expiresInMs: REPORT_MS });
    return [];
  },
  onExpiry: ({ state, timestamp }) => [{ sightings: state, timestamp }],
};
