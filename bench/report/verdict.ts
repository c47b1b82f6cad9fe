/** Prints a figure that has a bar. A miss makes the exit code 1. */
export function judge(holds: boolean, figure: string): void {
  console.log(`${holds ? "holds " : "MISSED"}  ${figure}`);
  if (!holds) process.exitCode = 1;
}

/** Prints a figure without a bar. */
export function note(figure: string): void {
  console.log(`        ${figure}`);
}
