const PROBLEM_LINES_MAX = 10;
const OTHER_LINES_MAX = 5;
const LINE_CHARACTERS_MAX = 240;
const LEVELS_OF_PINO: Readonly<Record<number, LogLine["level"]>> = {
  20: "debug",
  30: "info",
  40: "warn",
};

/** One line of a broker's log. */
export interface LogLine {
  readonly level: "debug" | "info" | "warn" | "error";
  readonly timeMs?: number;
  readonly text: string;
}

/** Whether a line is a warning or an error. */
export function isProblem({ level }: LogLine): boolean {
  return level === "warn" || level === "error";
}

/** Parses a line of a broker's output. Plain text, such as a crash's stack, counts as an error. */
export function parseLogLine(line: string): LogLine {
  try {
    const { level, time, msg, broker: _, ...fields } = JSON.parse(line);
    if (typeof time !== "number") return { level: "error", text: line };
    const details = Object.entries(fields).map(([key, value]) => `${key}=${JSON.stringify(value)}`);
    const text = [msg, ...details].join(" ");
    return { level: LEVELS_OF_PINO[level] ?? "error", timeMs: time, text };
  } catch {
    return { level: "error", text: line };
  }
}

/** The last warnings and errors of a log, and then its last other lines. */
export function logExcerpt(name: string, lines: readonly LogLine[]): string {
  const shown = [
    ...lines.filter(isProblem).slice(-PROBLEM_LINES_MAX),
    ...lines.filter((line) => !isProblem(line)).slice(-OTHER_LINES_MAX),
  ];
  if (shown.length === 0) return `The log of ${name} is empty.`;
  return [`The log of ${name} ends with (warnings and errors first):`, ...shown.map(format)].join(
    "\n  ",
  );
}

function format({ level, timeMs, text }: LogLine): string {
  const time = timeMs === undefined ? "" : `${new Date(timeMs).toISOString().slice(11, 23)} `;
  const line = `${time}${level} ${text.replaceAll(/\s*\n\s*/g, " ")}`;
  return line.length > LINE_CHARACTERS_MAX ? `${line.slice(0, LINE_CHARACTERS_MAX - 1)}…` : line;
}
