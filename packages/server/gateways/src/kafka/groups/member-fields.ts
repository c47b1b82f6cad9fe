import type { MemberId } from "@stratalog/base";
import type { Base64, MemberIdentity } from "@stratalog/services";

/** Bytes that clients exchange with each other, in the form in which the coordinator keeps them. */
export function toBase64(bytes: Uint8Array): Base64 {
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return view.toString("base64") as Base64;
}

/** The inverse of {@link toBase64}. */
export function fromBase64(text: Base64): Uint8Array {
  return Buffer.from(text, "base64");
}

/** A member as its request names it. The coordinator compares the ids with those that it gave. */
export function memberIdentity(request: {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
}): MemberIdentity {
  const { memberId, groupInstanceId: instanceId } = request;
  return { memberId: memberId as MemberId, ...(instanceId === null ? {} : { instanceId }) };
}

/** A client's address as Kafka's tools show it. */
export function hostToWire(address: string): string {
  return address === "" ? "" : `/${address}`;
}
