/** Prints a line with the seconds since the start. */
export function say(line: string): void {
  process.stdout.write(`${process.uptime().toFixed(0).padStart(4)} s  ${line}\n`);
}
