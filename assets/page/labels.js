// Shows and prints the labels of an order. A plain link can't send the token, so the pictures are fetched and embedded.

import { may } from "./access.js";
import { h, patch } from "./dom.js";
import { describeFailure } from "./failure.js";
import { link } from "./link.js";
import { findOrderOfPizza, nameDish } from "./store.js";
import { t } from "./text.js";
import { request } from "./token.js";

const mayPrint = ({ id }) => may(`/v1/pizzas/${id}/label`, "GET");

export const labelButton = o => mayPrint(o.pizzas[0]) && h("button.quiet.end", { onclick: () => showLabels(o) }, t("labels.title"));

/** Offers the label of one pizza, unless it has left its order. */
export function drawPizzaLabelButton(id) {
  const pizzas = findOrderOfPizza(id)?.pizzas.filter(pizza => pizza.id === id);
  return pizzas?.length > 0 && mayPrint({ id }) && h("button.pizza-label", { key: "label", onclick: () => showLabels({ pizzas }) }, t("labels.one"));
}

async function showLabels(order) {
  const dialog = document.getElementById("labels");
  const pictures = await Promise.all(order.pizzas.map(pizza => fetchLabels(pizza))).catch(error => [h("p.bad", { role: "alert" }, describeFailure(error))]);
  patch(dialog, [h("div.row", {}, h("h2", { id: "labels-title" }, t("labels.title")), h("button.main.end", { onclick: () => print() }, t("labels.print")),
    h("button", { onclick: () => dialog.close() }, t("dialog.close"))), ...pictures.flat()]);
  dialog.showModal();
}

/** Returns the labels of one box, from this page on. */
async function fetchLabels(pizza, page = 1) {
  const answer = await request(`${link.at}/v1/pizzas/${pizza.id}/label?consistency=stale&page=${page}`, { limitMs: 10_000 });
  const file = await answer.arrayBuffer(), bytes = Array.from(new Uint8Array(file), byte => String.fromCharCode(byte)).join("");
  setPaperSize(new DataView(file), bytes.indexOf("pHYs") + 4);
  const picture = h("img", { key: `${pizza.id}/${page}`, alt: nameDish(pizza.recipe), src: `data:image/png;base64,${btoa(bytes)}` });
  return [picture, ...page < Number(answer.headers.get("brigade-pages")) ? await fetchLabels(pizza, page + 1) : []];
}

/** Makes the printed page as large as a PNG. Its header has the size in dots, and `densityAt` is the offset of its dots per metre. */
function setPaperSize(png, densityAt) {
  const [width, height] = [16, 20].map(at => 1_000 * png.getUint32(at) / png.getUint32(densityAt));
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(`@page label { size: ${width}mm ${height}mm; } #labels { --width: ${width}mm; --height: ${height}mm; }`);
  document.adoptedStyleSheets = [sheet];
}
