// Shows and prints the labels of an order. A plain link can't send the token, so the pictures are fetched and embedded.

import { describeFailure } from "./dialog.js";
import { h, patch } from "./dom.js";
import { link } from "./link.js";
import { nameDish } from "./store.js";
import { t } from "./text.js";
import { request } from "./token.js";

export const labelButton = o => h("button.quiet.end", { onclick: () => showLabels(o) }, t("labels.title"));

async function showLabels(order) {
  const dialog = document.getElementById("labels");
  const pictures = await Promise.all(order.pizzas.map(fetchLabel)).catch(error => [h("p.bad", { role: "alert" }, describeFailure(error))]);
  patch(dialog, [h("div.row", {}, h("h2", { id: "labels-title" }, t("labels.title")), h("button.main.end", { onclick: () => print() }, t("labels.print")),
    h("button", { onclick: () => dialog.close() }, t("dialog.close"))), ...pictures]);
  dialog.showModal();
}

async function fetchLabel(pizza) {
  const answer = await request(`${link.at}/v1/pizzas/${pizza.id}/label?consistency=stale`, { limitMs: 10_000 });
  const bytes = Array.from(new Uint8Array(await answer.arrayBuffer()), byte => String.fromCharCode(byte));
  return h("img", { key: pizza.id, alt: nameDish(pizza.recipe), src: `data:image/png;base64,${btoa(bytes.join(""))}` });
}
