import { CodedError } from "@stratalog/base";
import type { CallLimits } from "../ports/transport.ts";
import type { Scope } from "../runtime/scope.ts";
import type { BulkChannel } from "./bulk-channel.ts";

/** Makes a unary call on a stream of the channel. A timeout, an abort or a close cancels it. */
export async function singleCall<Request, Response>(
  channel: BulkChannel<Request, Response>,
  request: Request,
  limits: CallLimits & { readonly token?: string },
  scope: Scope,
): Promise<Response> {
  scope.check(limits.signal);
  let cancel: (() => void) | undefined;
  const asking = new Promise<Response>((resolve, reject) => {
    let response: Response | undefined;
    const onMessage = (message: Response): void => void (response = message);
    const onEnd = (error: CodedError): void => {
      cancel = undefined;
      if (response === undefined) reject(error);
      else resolve(response);
    };
    const call = channel.open({ onMessage, onEnd }, limits.token);
    cancel = () => call.cancel();
    call.write(request);
    call.end();
  });
  try {
    const late = (): CodedError => new CodedError("REQUEST_TIMED_OUT", "no answer in time");
    return await scope.within(asking, limits, late);
  } finally {
    cancel?.();
  }
}
