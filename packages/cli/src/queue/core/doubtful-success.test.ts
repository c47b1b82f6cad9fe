import { expect, it } from "vitest";
import { doubtAbout } from "./doubtful-success.ts";

const doubtOf = (text: string) =>
  doubtAbout({ status: 200, body: Buffer.from(text), isCutOff: false }, undefined);

it.each([
  "\uFEFF<!DOCTYPE html><title>Log in</title>",
  '<html lang="en">',
  `<!-- ${"licence ".repeat(500)} -->\n<!doctype html>`,
  '<?xml version="1.0"?>\n<html xmlns="http://www.w3.org/1999/xhtml">',
  "<br />\n<b>Warning</b>: no session<br />\n<!DOCTYPE html>",
  `${"\n".repeat(1_000)}<!DOCTYPE html>`,
  '<meta http-equiv="refresh" content="0;url=/login">',
  '<script>location = "/login"</script>',
  '<form method="post" action="/saml">',
])("takes response %# for a web page", (text) => {
  expect(doubtOf(text)).toBe("web page");
});

it.each([
  "",
  "ok",
  '{"mail":"<html><body>Hello</body></html>"}',
  '<?xml version="1.0"?><Response><Message><Body>Hello</Body></Message></Response>',
  "<formatted>yes</formatted>",
])("has no doubt about %j", (text) => {
  expect(doubtOf(text)).toBeUndefined();
});
