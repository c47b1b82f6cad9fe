import { decodeUtf8 } from "@stratalog/base";

/**
 * A comment, an XML declaration or a script's warning may precede a page, and one that only redirects
 * may be a single tag. The type text/html says too little, because Express and PHP give it to "ok".
 */
const WEB_PAGE =
  /^\s*(?=<)(?:[^]*?<(?:!doctype\s+html|html)|<(?:head|body|meta|script|form|title))[\s>]/i;
const WEB_PAGE_START_BYTES = 16 * 1024;

interface SuccessResponse {
  readonly status: number;
  readonly body: Uint8Array;
  readonly isCutOff: boolean;
}

/** Why a 2xx response does not show that its job has run to the end. */
export type SuccessDoubt = "web page" | "cut off" | "other status";

/** The doubt about a 2xx response. There is none about `doneStatus`, which the user has chosen. */
export function doubtAbout(
  { status, body, isCutOff }: SuccessResponse,
  doneStatus: number | undefined,
): SuccessDoubt | undefined {
  if (status === doneStatus) return undefined;
  if (WEB_PAGE.test(decodeUtf8(body.subarray(0, WEB_PAGE_START_BYTES)))) return "web page";
  if (doneStatus !== undefined) return "other status";
  return isCutOff ? "cut off" : undefined;
}
