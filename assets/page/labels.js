// Shows and prints the labels of an order. A plain link can't send the token, so the pictures are fetched and embedded.

import { headers } from "./access.js";
import { h, patch } from "./dom.js";
import { link } from "./link.js";

export const labelButton = o => h("button.quiet", { onclick: () => showLabels(o), "aria-label": `labels for order ${o.id}` }, "Labels");

async function showLabels(order) {
  const dialog = document.getElementById("labels");
  const close = h("button.quiet", { onclick: () => dialog.close() }, "Close");
  try {
    const pictures = await Promise.all(order.pizzas.map(fetchLabel));
    patch(dialog, [h("div.row", {}, h("button.main", { onclick: () => print() }, "Print"), close), ...pictures]);
  } catch (error) {
    patch(dialog, [h("p.bad", { role: "alert" }, `The labels can't be loaded: ${error.message}`), close]);
  }
  dialog.showModal();
}

async function fetchLabel(pizza) {
  const answer = await fetch(`${link.at}/v1/pizzas/${pizza.id}/label?consistency=stale`, { headers: headers(), signal: AbortSignal.timeout(10_000) });
  if (!answer.ok) throw new Error((await answer.json()).detail);
  const bytes = Array.from(new Uint8Array(await answer.arrayBuffer()), byte => String.fromCharCode(byte));
  return h("img", { key: pizza.id, alt: `label for ${pizza.recipe}`, src: `data:image/png;base64,${btoa(bytes.join(""))}` });
}
