import { isSameSign, type LifeSign } from "./life-sign.ts";

/** What a cluster's metadata says of a broker's start: it is registered, it once was, or neither. */
export type WriterStanding = "registered" | "former" | "unknown";

/** The last sign that another process wrote. */
interface Sighting {
  readonly sign: LifeSign;
  readonly seenMs: number;
  readonly standing: WriterStanding;
  /** The sign has replaced one whose writer was not registered either. */
  readonly isRepeated: boolean;
  readonly isSilent: boolean;
}

/**
 * Tells from one broker's readings of the sign of life whether a copy of its cluster uses the same store.
 * Both have the same id and the same past, but neither has registered the other's later starts.
 */
export class SecondWriter {
  readonly #incarnation: string;
  readonly #standingOf: (sign: LifeSign) => WriterStanding;
  #last: Sighting | undefined;
  #hasWritten = false;

  constructor(incarnation: string, standingOf: (sign: LifeSign) => WriterStanding) {
    this.#incarnation = incarnation;
    this.#standingOf = standingOf;
  }

  /** Whether this broker has written a sign. */
  get hasWritten(): boolean {
    return this.#hasWritten;
  }

  /** "suspected" ends by itself unless the sign changes again. */
  get verdict(): "none" | "suspected" | "found" {
    if (this.#last === undefined) return "none";
    const { sign, isRepeated, isSilent } = this.#last;
    const standing = this.#standingOf(sign);
    const isRunning = isRepeated && standing !== "registered";
    // A latecomer never begins, or it would get the backup whenever the first cluster restarts.
    if (isRunning && standing === "unknown" && !this.#hasWritten) return "found";
    if (isSilent) return "none";
    if (isRunning || sign.isContested) return "found";
    return standing === "unknown" ? "suspected" : "none";
  }

  noteWrite(): void {
    this.#hasWritten = true;
  }

  /** Takes the result of a successful read. Silence counts only if a read has confirmed it. */
  noteRead(sign: LifeSign | undefined, nowMs: number): void {
    const last = this.#last;
    const isOthers = sign !== undefined && sign.incarnation !== this.#incarnation;
    if (isOthers && !isSameSign(sign, last?.sign)) {
      const standing = this.#standingOf(sign);
      const isRepeated =
        last !== undefined &&
        (last.standing === "unknown"
          ? this.#standingOf(last.sign) === "unknown"
          : last.standing === "former" && last.sign.incarnation === sign.incarnation);
      const isSilent = sign.changesWithinMs === 0;
      this.#last = { sign, seenMs: nowMs, standing, isRepeated, isSilent };
    } else if (last !== undefined && nowMs >= last.seenMs + last.sign.changesWithinMs) {
      this.#last = { ...last, isSilent: true };
    }
  }
}
