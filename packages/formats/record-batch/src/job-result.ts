/** The largest value that a queue keeps as the result of a job. */
export const RESULT_BYTES_MAX = 1024 * 1024;

/** What is kept in place of a larger one. */
export function resultTooLarge(bytes: number): string {
  return `the value has ${bytes} bytes, and a result may have ${RESULT_BYTES_MAX}`;
}
