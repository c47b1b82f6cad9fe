import { CodedError } from "@stratalog/base";

/** The answer to a call that a command can do without; undefined when the user lacks the right. */
export async function unlessDenied<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (CodedError.from(error).code === "ACCESS_DENIED") return undefined;
    throw error;
  }
}
