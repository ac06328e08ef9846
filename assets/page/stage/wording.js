// A kitchen's pages say "control computer", because cooks read them. The demo's terminal says "node", so its pages do too.

import { texts } from "../text.js";

/** @type {[RegExp, string][]} */
const WORDS = [
  [/ \((nodes|Knoten)\)/g, ""],
  [/\b(Control c|C)omputer/g, "Node"],
  [/\b(control )?computer/g, "node"],
  [/\b(Steuerr|R)echnern?/g, "Knoten"],
];
/** These texts are about the computer that runs a browser or a program. */
const KEPT = /^(people|token|checklist|invitation)\./;

let isUsed = false;

export function useDemoWording() {
  if (isUsed) return;
  isUsed = true;
  for (const key of Object.keys(texts).filter(name => !KEPT.test(name)))
    texts[key] = WORDS.reduce((text, [word, other]) => text.replace(word, other), texts[key]);
}
