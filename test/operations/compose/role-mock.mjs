// Runs in a container without a network. It stands for the credentials service of a pod, which fails
// at first, and for an empty bucket. It then runs `strata` against both, and prints who signed.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import process from "node:process";

let askedCount = 0;
const server = createServer(({ url, headers }, response) => {
  if (url !== "/role") {
    const token = String(headers["x-amz-security-token"]);
    process.stdout.write(`${headers.authorization} ${token}\n`);
    response.end("<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>");
    return;
  }
  // Amazon's provider makes up to four attempts of its own.
  response.statusCode = ++askedCount <= 4 ? 500 : 200;
  const Expiration = new Date(Date.now() + 3_600_000);
  const keys = { AccessKeyId: "role-id", SecretAccessKey: "secret", Token: "role-token" };
  response.end(JSON.stringify({ ...keys, Expiration }));
});
await once(server.listen(0, "127.0.0.1"), "listening");
const endpoint = `http://127.0.0.1:${server.address().port}`;
const env = {
  PATH: process.env.PATH,
  AWS_CONTAINER_CREDENTIALS_FULL_URI: `${endpoint}/role`,
  AWS_EC2_METADATA_DISABLED: "true",
};
const store = ["--from", "s3://logs", "--endpoint", endpoint, "--credentials", "aws"];
execFile("strata", ["cluster", "restore", ...store, "/tmp/data"], { env }, (_error, _out, said) => {
  process.stdout.write(said);
  server.close();
});
