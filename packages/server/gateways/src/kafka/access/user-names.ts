import { ANONYMOUS_USER } from "@stratalog/access";

const KAFKA_ANONYMOUS = "ANONYMOUS";

/** A user's name as Kafka's tools write it, which differs for clients without a login. */
export function userNameToWire(name: string): string {
  return name === ANONYMOUS_USER ? KAFKA_ANONYMOUS : name;
}

/** The inverse of {@link userNameToWire}. */
export function userNameFromWire(name: string): string {
  return name === KAFKA_ANONYMOUS ? ANONYMOUS_USER : name;
}
