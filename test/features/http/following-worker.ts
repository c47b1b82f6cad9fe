// A Worker for the client's reads, which the guide's Worker does not use.
import { connect } from "@stratalog/client/fetch";

export default {
  async fetch(_request: Request, env: { STRATALOG_URL: string; STRATALOG_TOKEN: string }) {
    const log = connect({ url: env.STRATALOG_URL, token: env.STRATALOG_TOKEN });
    const replay = log.replay({ topic: "orders", key: "followed", from: "latest", follow: true });
    await replay.start();
    await log.producer().send({ topic: "orders", key: "followed", value: "é" });
    for await (const record of replay) return new Response(record.valueBytes);
    throw new Error("the replay has ended");
  },
};
