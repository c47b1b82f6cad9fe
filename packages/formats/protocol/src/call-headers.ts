/** The header in which a call names its cluster. */
export const CLUSTER_HEADER = "stratalog-cluster";

/**
 * The header in which a call names the id of its broker. Any other broker relays the call there, or
 * refuses it. As a trailer, it names the broker that has served a call which named none.
 */
export const BROKER_HEADER = "stratalog-broker";
