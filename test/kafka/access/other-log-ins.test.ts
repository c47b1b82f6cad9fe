// kcat, the Java client and Kafka's tools against three brokers that enforce rights.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { codeOf } from "../../kit/repository/told-commands.ts";
import { canRun, isRequired } from "../../kit/skips.ts";
import { ClientProcess } from "../scenarios/client-process.ts";
import { kafkaJars } from "../../kit/outside/kafka/kafka-jars.ts";
import { ToolRunner } from "../tools/tool-runner.ts";
import { wordsOf } from "../tools/tool-steps.ts";
import { PASSWORD, type SecuredServer, startSecuredServer } from "./secured-server.ts";

const isPossible = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "logins of kcat and of Kafka's tools",
  reason: "they need kcat, Java 25 and Maven 3.10: STRATALOG_REQUIRE=kafka-clients",
});
const MECHANISMS = ["SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"];

let server: SecuredServer;
let runner: ToolRunner;
let jars = "";

/** Writes the guide's settings of a Java client, and returns their file. */
function javaLogIn(user: string, mechanism = "SCRAM-SHA-512", password = PASSWORD): string {
  const module = mechanism === "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
  const file = join(server.directory, `${user}.properties`);
  const settings = codeOf("docs/guides/kafka-clients.md", "properties")
    .find((code) => code.includes("SASL_SSL"))!
    .replace("ca.crt", join(server.directory, "ca.crt"))
    .replace("SCRAM-SHA-512", mechanism)
    .replace("scram.ScramLoginModule", module)
    .replace(/username=.*/, () => `username="${user}" password="${password}";`);
  writeFileSync(file, settings);
  return file;
}

async function tool(command: string, logIn = javaLogIn("admin")): Promise<string> {
  const [name, ...args] = wordsOf(command);
  return (await runner.run(name, server.brokers.join(), ["--command-config", logIn, ...args]))
    .output;
}

/** Runs a program to its end, and returns what it printed on both outputs. */
async function outputOf(command: readonly string[], input: readonly string[]): Promise<string> {
  await using program = new ClientProcess(["sh", "-c", '"$@" 2>&1; true', "sh", ...command]);
  program.write(input);
  await program.finish();
  return program.lines.join("\n");
}

function javaTool(main: string, args: string): Promise<string> {
  const jvm = ["java", "-XX:TieredStopAtLevel=1", "-cp", join(jars, "*")];
  return outputOf([...jvm, `org.apache.kafka.tools.${main}`, ...args.split(" ")], []);
}

function java(main: string, args: string): Promise<string> {
  return javaTool(main, `--bootstrap-server ${server.brokers.join()} ${args}`);
}

function produce(topic: string, logIn: string): Promise<string> {
  return java("VerifiableProducer", `--max-messages 1 --topic ${topic} --producer.config ${logIn}`);
}

describe.skipIf(!isPossible)("in enforce", () => {
  beforeAll(async () => {
    jars = await kafkaJars();
    runner = new ToolRunner(jars);
    server = await startSecuredServer(3);
  });
  afterAll(async () => {
    runner?.[Symbol.dispose]();
    await server?.stop();
  });

  it.each(MECHANISMS)("kcat logs in by %s and learns what it may not do", async (mechanism) => {
    const kcat = (args: string, password = PASSWORD): Promise<string> => {
      const settings = [
        "security.protocol=SASL_SSL",
        `ssl.ca.location=${join(server.directory, "ca.crt")}`,
        `sasl.mechanism=${mechanism}`,
        "sasl.username=shop",
        `sasl.password=${password}`,
      ].flatMap((setting) => ["-X", setting]);
      return outputOf(
        ["kcat", "-b", server.brokers.join(), ...settings, ...args.split(" ")],
        [mechanism],
      );
    };
    expect(await kcat("-P -t orders")).toBe("");
    expect(await kcat("-C -e -q -t orders")).toContain(mechanism);
    expect(await kcat("-P -t payroll")).toContain("Topic authorization failed");
    expect(await kcat("-G other orders")).toContain("lacks describe on group other");
    expect(await kcat("-L -m 3", "wrong")).toContain("the user name or password is wrong");
  });

  it.each(MECHANISMS)("the Java client logs in by %s and learns the same", async (mechanism) => {
    const logIn = javaLogIn("shop", mechanism);
    expect(await tool("kafka-topics --list", logIn)).toMatch(/(?:^|\n)orders\n$/);
    expect(await tool("kafka-topics --create --topic x", logIn)).toContain(
      "lacks manage on topic x",
    );
    expect(await tool("kafka-acls --list", logIn)).toContain("ClusterAuthorizationException");
    expect(await tool("kafka-topics --list", javaLogIn("shop", mechanism, "wrong"))).toContain(
      "the user name or password is wrong",
    );
  });

  it("a user that Kafka's tools have set up produces and consumes until its ACLs are removed", async () => {
    const configs = "kafka-configs --entity-type users --entity-name clerk";
    expect(
      await tool(`${configs} --alter --add-config SCRAM-SHA-512=[password=${PASSWORD}]`),
    ).toContain("Completed");
    expect(await tool(`${configs} --alter --add-config producer_byte_rate=9000`)).toContain(
      "Completed",
    );
    expect(await tool(`${configs} --alter --add-config request_percentage=5`)).toContain(
      "strata quota",
    );
    expect(await tool(`${configs} --describe`)).toMatch(
      /producer_byte_rate=9000.*SCRAM-SHA-512=iterations=4096/s,
    );
    const acls = "kafka-acls --allow-principal User:clerk --topic payroll --force";
    for (const role of ["--producer --idempotent", "--producer", "--consumer --group clerks"]) {
      expect(await tool(`${acls} --add ${role}`)).not.toContain("Exception");
    }
    expect(await tool("kafka-acls --list --topic payroll")).toContain(
      "User:clerk, host=*, operation=WRITE",
    );
    expect(await tool(`${acls} --add --allow-host 127.0.0.2`)).toContain("every host");

    const clerk = javaLogIn("clerk");
    expect(await produce("payroll", clerk)).toContain("producer_send_success");
    const consume = `--topic payroll --group-id clerks --max-messages 1 --consumer.config ${clerk}`;
    expect(await java("VerifiableConsumer", `${consume} --group-protocol consumer`)).toContain(
      "records_consumed",
    );
    expect(await tool("kafka-consumer-groups --describe --group other", clerk)).toContain(
      "GroupAuthorizationException",
    );
    expect(await tool("kafka-topics --delete --topic payroll", clerk)).toContain("lacks manage");
    await tool(`${acls} --remove --producer`);
    expect(await produce("payroll", clerk)).toContain("AuthorizationException");
  });

  it("a producer runs transactions while it has an ACL on its transactional id", async () => {
    const acls =
      "kafka-acls --allow-principal User:shop --transactional-id shop- --resource-pattern-type prefixed --force";
    const shop = javaLogIn("shop");
    const transact = (): Promise<string> => {
      const load = "--topic orders --num-records 3 --record-size 1 --throughput -1";
      const settings = `--producer.config ${shop} --producer-props bootstrap.servers=${server.brokers.join()}`;
      return javaTool("ProducerPerformance", `${load} --transactional-id shop-1 ${settings}`);
    };
    expect(await transact()).toContain("TransactionalIdAuthorizationException");
    expect(await tool(`${acls} --add --operation Write`)).not.toContain("Exception");
    expect(await tool("kafka-acls --list")).toMatch(
      /TRANSACTIONAL_ID, name=shop-, patternType=PREFIXED.*\n.*User:shop.*WRITE/,
    );
    expect(await transact()).toContain("3 records sent");
    expect(await tool("kafka-transactions list", shop)).toMatch(/shop-1.*CompleteCommit/);
    await tool(`${acls} --remove --operation Write`);
    expect(await tool("kafka-transactions list", shop)).not.toContain("shop-1");
    expect(await transact()).toContain("TransactionalIdAuthorizationException");
  });
});
