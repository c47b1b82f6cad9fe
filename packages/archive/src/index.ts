export type { ObjectName } from "./core/object-name.ts";
