// A script of its own, which the worker loads at the first record that has the id of a schema.
export { Allowance, SchemaReader } from "@stratalog/schemas";
