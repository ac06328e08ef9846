// Supplies the few globals that the pages' modules need while they load, so that Node can test their logic.

import { readFile } from "node:fs/promises";

Object.defineProperty(globalThis, "navigator", { value: { languages: ["en-GB"] } });
Object.assign(globalThis, {
  localStorage: { getItem: () => null },
  document: { body: { classList: { contains: () => false } }, documentElement: {}, querySelectorAll: () => [] },
  addEventListener() {},
  fetch: async url => new Response(await readFile(url)),
});
