import {
  checkVerifier,
  SCRAM_HASHES,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  type Verifier,
  verifierOfSalted,
} from "@stratalog/access";
import {
  alterUserScramCredentialsApi,
  describeUserScramCredentialsApi,
  KAFKA_ERRORS,
  type KafkaError,
  type RequestOf,
} from "@stratalog/kafka-protocol";
import { DONE, failure, type PartOutcome } from "../admin/resource-calls.ts";
import { distinct } from "../distinct.ts";
import { type KafkaCall, kafkaHandler, type KafkaHandler } from "../handler.ts";

type Request = RequestOf<typeof alterUserScramCredentialsApi>;
type Edit = Request["deletions"][number] | Request["upsertions"][number];

/** Kafka's numbers of the mechanisms. */
const NUMBERS: Readonly<Record<ScramMechanism, number>> = {
  "SCRAM-SHA-256": 1,
  "SCRAM-SHA-512": 2,
};
const NO_PASSWORD = refused("RESOURCE_NOT_FOUND", "the user has no such password");

const describeHandler = kafkaHandler(
  describeUserScramCredentialsApi,
  "manageAccess",
  (request, call) => {
    try {
      const users = call.services.users.list(call).filter(({ passwords }) => passwords.length > 0);
      const passwords = new Map(users.map((user) => [user.name, user.passwords]));
      const wanted = request.users?.length ? request.users : users;
      const results = distinct(wanted.map(({ name }) => name)).map((user) => ({
        user,
        ...(passwords.has(user) ? DONE : NO_PASSWORD),
        credentialInfos: (passwords.get(user) ?? []).map(({ mechanism, iterations }) => ({
          mechanism: NUMBERS[mechanism],
          iterations,
        })),
      }));
      return { ...DONE, results };
    } catch (error) {
      return { ...failure(error, call), results: [] };
    }
  },
);

/** Users may change their own password. The service demands an administrator for any other. */
const alterHandler = kafkaHandler(
  alterUserScramCredentialsApi,
  "ownAccess",
  async ({ deletions, upsertions }, call) => {
    const results = [];
    for (const [user, edits] of Map.groupBy<string, Edit>(
      [...deletions, ...upsertions],
      ({ name }) => name,
    )) {
      const outcome = await alter(user, edits, call).catch((error: unknown) =>
        failure(error, call),
      );
      results.push({ user, ...outcome });
    }
    return { results };
  },
);

/** Shows and changes the users' passwords. */
export const scramCredentialHandlers: readonly KafkaHandler[] = [describeHandler, alterHandler];

/** Makes all edits of one user, or none. A password for a new name creates the user. */
async function alter(name: string, edits: readonly Edit[], call: KafkaCall): Promise<PartOutcome> {
  const { users } = call.services;
  const refuse = (error: KafkaError, reason: string): PartOutcome => {
    call.logRefusal(reason);
    return refused(error, reason);
  };
  if (name === "") return refuse("UNACCEPTABLE_CREDENTIAL", "a password needs a user's name");
  if (new Set(edits.map(({ mechanism }) => mechanism)).size < edits.length) {
    return refuse("DUPLICATE_RESOURCE", "a password is changed twice");
  }
  const verifiers: Verifier[] = [];
  const removedMechanisms: ScramMechanism[] = [];
  for (const edit of edits) {
    const mechanism = SCRAM_MECHANISMS.find((one) => NUMBERS[one] === edit.mechanism);
    if (mechanism === undefined) {
      return refuse("UNSUPPORTED_SASL_MECHANISM", `use ${SCRAM_MECHANISMS.join(" or ")}`);
    }
    if ("salt" in edit) {
      const { iterations, saltedPassword } = edit;
      const salt = Buffer.from(edit.salt).toString("base64");
      const verifier = verifierOfSalted({ mechanism, salt, iterations }, saltedPassword);
      const { bytes } = SCRAM_HASHES[mechanism];
      const problem =
        saltedPassword.length === bytes
          ? checkVerifier(verifier)
          : `a salted password of ${mechanism} has ${bytes} bytes`;
      if (problem !== undefined) return refuse("UNACCEPTABLE_CREDENTIAL", problem);
      verifiers.push(verifier);
    } else {
      const { passwords } = users.describe(name, call);
      if (!passwords.some((password) => password.mechanism === mechanism)) return NO_PASSWORD;
      removedMechanisms.push(mechanism);
    }
  }
  const expected = verifiers.length > 0 ? "any" : "existing";
  await users.change({ type: "change-user", name, expected, verifiers, removedMechanisms }, call);
  return DONE;
}

function refused(error: KafkaError, errorMessage: string): PartOutcome {
  return { errorCode: KAFKA_ERRORS[error], errorMessage };
}
