import type { ResultLog } from "../ports/result-log.ts";

const refuse = () => Promise.reject(new Error("this fake has no key index, and so no results"));

export const NO_RESULTS: ResultLog = { append: refuse, find: refuse, list: refuse };
