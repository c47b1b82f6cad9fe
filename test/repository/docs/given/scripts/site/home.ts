import { log } from "../../every-page.ts";

export const queue = log.queue({ name: "mail" });
export const accounts = log.stream({
  topic: "bank",
  initial: () => ({ cents: 0 }),
  fold: (account) => account,
});
export declare function sendMail(mail: unknown): Promise<void>;
