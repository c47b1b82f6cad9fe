/**
 * Names that no client can take: our own internal topics and those of Kafka, which its tools
 * treat in a special way.
 */
const RESERVED =
  /^__(?:groups|transactions|stratalog.*|consumer_offsets|(?:transaction|share_group)_state)$/;

const NAME_LENGTH_MAX = 249;

/**
 * Why a topic's name is invalid, or undefined when it is valid. Messages show the name shortened
 * and escaped.
 */
export function checkTopicName(name: string): string | undefined {
  return checkName("topic", name);
}

/** The same for a queue that is created, whose name is by default also its topic's. */
export function checkQueueName(name: string): string | undefined {
  return checkName("queue", name);
}

function checkName(kind: "topic" | "queue", name: string): string | undefined {
  const shown = JSON.stringify(name.length > 60 ? `${name.slice(0, 60)}…` : name);
  if (name.length === 0) return `a ${kind} name must not be empty`;
  if (name.length > NAME_LENGTH_MAX) {
    return `${kind} name ${shown} has ${name.length} characters; at most ${NAME_LENGTH_MAX} are allowed`;
  }
  if (name === "." || name === "..") return `a ${kind} cannot be named ${shown}`;
  if (!/^[A-Za-z0-9._-]+$/.test(name)) {
    return `${kind} name ${shown} may have letters, digits, ".", "_" and "-" only`;
  }
  return undefined;
}

/**
 * Why a client cannot create a topic of this name, or undefined when it can. Programs for Kafka
 * have topics of their own that begin with two underscores, so only some such names are reserved.
 */
export function checkClientTopicName(name: string): string | undefined {
  if (!RESERVED.test(name)) return undefined;
  return `the name ${name} is reserved for the cluster; choose another`;
}

/** A name as many metric systems see it: they treat dots and underscores as equal. */
export function nameForMetrics(name: string): string {
  return name.replaceAll(".", "_");
}
