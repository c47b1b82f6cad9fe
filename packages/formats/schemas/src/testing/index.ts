export { MockRegistry } from "./mock-registry.ts";
