/**
 * The same requests to Apache Kafka and to Stratalog, in every version that Stratalog serves, and
 * their answers compared field by field: `npm run lab -- kafka-compare [--api NAME]`. It starts one
 * broker of each, which needs Java 25 and Maven 3.10. Ids, addresses, times and texts are left out.
 * Exit code 1 when there is a difference that accepted.ts does not explain.
 */
import process from "node:process";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "@stratalog/client";
import { toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { ApacheKafka } from "../../test/kit/outside/kafka/apache-kafka.ts";
import { kafkaJars } from "../../test/kit/outside/kafka/kafka-jars.ts";
import { reasonFor } from "./accepted.ts";
import { differencesOf } from "./difference.ts";
import type { Question } from "./question.ts";
import { aclQuestions } from "./questions/acls.ts";
import { administrationQuestions } from "./questions/administration.ts";
import { emptyAndNullQuestions } from "./questions/empty-and-null.ts";
import { groupQuestions } from "./questions/groups.ts";
import { recordQuestions } from "./questions/records.ts";
import { settingQuestions } from "./questions/settings.ts";
import { transactionQuestions } from "./questions/transactions.ts";
import { Side } from "./side.ts";

/** The manual compares topic settings with Kafka 4.1, and accepted.ts lists the differences from it. */
const KAFKA_VERSION = "4.1.2";
const ANSWER_MS_MAX = 20_000;
/** Kafka answers a change before its broker has it, and the next question may read it. */
const SETTLE_MS = 300;

/** The answer, or how there was none. */
async function answerOf(side: Side, question: Question, version: number): Promise<unknown> {
  const request = question.request(side, version);
  const late = new Promise<string>((resolve) => {
    setTimeout(() => resolve("no answer"), ANSWER_MS_MAX).unref();
  });
  try {
    // `ask` has checked the request against its API.
    const answer = await Promise.race([
      side.client.call(question.api, version, request as never),
      late,
    ]);
    if (answer === "no answer") await side.reconnect();
    else side.learn(question.api, request, answer);
    return answer;
  } catch (error) {
    await side.reconnect();
    return (error as Error).message;
  }
}

/** Mode `open` takes no ACLs. Resolves to a token of the administrator. */
async function turnOnAccessControl({ addresses: brokers }: ProcessCluster): Promise<string> {
  const auth = { user: "admin", password: "a long enough password" };
  await using anonymous = connect({ brokers });
  await anonymous.access().init({ name: auth.user, password: auth.password });
  await using admin = connect({ brokers, auth });
  return (await admin.access().createToken({ user: auth.user })).token;
}

async function main(): Promise<void> {
  const options = toolOptions({ api: String });
  // Unknown topics must stay unknown after the first question about them.
  const settings = { "auto.create.topics.enable": "false" };
  // The records have old timestamps, so Kafka's first check of retention would delete them.
  const keeping = { ...settings, "log.initial.task.delay.ms": "3600000" };
  // Without an authorizer Kafka has no ACLs.
  const authorizing = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
  };
  await using reference = await ApacheKafka.start(await kafkaJars(undefined, KAFKA_VERSION), {
    settings: { ...keeping, ...authorizing, "transaction.state.log.num.partitions": 1 },
  });
  await using cluster = await ProcessCluster.start({ brokers: 1, servesKafka: true, settings });
  using kafka = await Side.open("Apache Kafka", reference.bootstrap);
  using stratalog = await Side.open("Stratalog", cluster.kafkaAddresses.join());
  const questions = [
    ...recordQuestions,
    ...groupQuestions,
    ...administrationQuestions,
    ...settingQuestions,
    ...emptyAndNullQuestions,
    ...transactionQuestions,
    ...aclQuestions,
  ].filter(({ api }) => options.api === undefined || api.name === options.api);
  const firstAboutAcls = questions.find((question) => aclQuestions.includes(question));
  // One line for a difference with all the versions that have it.
  const found = new Map<string, number[]>();
  let [answerCount, acceptedCount] = [0, 0];
  for (const [at, question] of questions.entries()) {
    const { api, name, versions = api.versions } = question;
    if (question === firstAboutAcls) await stratalog.logIn(await turnOnAccessControl(cluster));
    if (questions[at - 1]?.api !== api && api.name.startsWith("Describe")) await delay(SETTLE_MS);
    for (let version = versions[0]; version <= versions[1]; version++) {
      const theirs = await answerOf(kafka, question, version);
      const ours = await answerOf(stratalog, question, version);
      answerCount++;
      for (const { path, ...values } of differencesOf(theirs, ours)) {
        if (reasonFor(api.name, name, path) !== undefined) {
          acceptedCount++;
          continue;
        }
        const line = `${api.name}, ${name}: ${path} is ${values.kafka}, here ${values.stratalog}`;
        found.set(line, [...(found.get(line) ?? []), version]);
      }
    }
  }
  for (const [line, versions] of found) console.log(`${line} (version ${versions.join(", ")})`);
  console.log(
    `${answerCount} answers compared: ${found.size} differences, ${acceptedCount} fields differ on purpose`,
  );
  process.exitCode = found.size === 0 ? 0 : 1;
}

await main();
