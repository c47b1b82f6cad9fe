import { isError } from "@stratalog/base";
import { isDamage } from "../core/sealed-json.ts";

/** Reads again if the object seems damaged, to rule out bytes that changed in transit. */
export async function readTwice<T>(read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    if (!isDamage(error)) throw error;
    return await read();
  }
}

/** Returns the damage that `read` finds twice, if any. */
export async function damageOf(read: () => Promise<unknown>): Promise<string | undefined> {
  try {
    await readTwice(read);
    return undefined;
  } catch (error) {
    if (isError(error) && isDamage(error)) return error.message;
    throw error;
  }
}
