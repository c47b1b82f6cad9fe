export { freePorts } from "../../../packages/testing/src/free-ports.ts";
