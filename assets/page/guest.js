// Shows a guest the progress of their order. If the replica that served the page fails, the page asks the others.

import { describeCauses } from "./allergy.js";
import { h, patch } from "./dom.js";
import { findBands, listAvoided, listItems, toDish } from "./items.js";
import { listCauses } from "./statement.js";
import { t, translate } from "./text.js";
import { drawTicket } from "./ticket.js";
import { formatTime } from "./words.js";

const STEPS = ["accepted", "preparing", "baking", "packing", "ready"];
const ASK_MS = 2_000, SERVED_ASK_MS = 10_000, OLD_MS = 15_000;
// Messengers percent-encode the link, and include the punctuation or tracking parameters that follow it. A key ends with 32 digits.
const fragment = location.hash.replace(/%(?:25)*([0-7][\da-f])/gi, (_, code) => String.fromCharCode(parseInt(code, 16)));
const [, id = "-", key = ""] = fragment.match(/^#([^/]+)\/(.*?~[\da-f]{32})/) ?? [];

let bases = ["."], order = null, readAt = Date.now(), isUnknown = false;

/** Reads the order from the first replica that answers, and asks that replica first next time. */
async function read() {
  for (const base of bases) {
    try {
      const answer = await fetch(`${base}/guest/${encodeURIComponent(id)}?key=${encodeURIComponent(key)}`, { signal: AbortSignal.timeout(3_000) });
      isUnknown = [400, 404].includes(answer.status);
      if (!answer.ok) continue;
      [order, readAt] = [await answer.json(), Date.now()];
      bases = [...new Set([base, ".", ...order.replicas.map(address => `${location.protocol}//${address}`)])];
      return;
    } catch {
      // Try the next replica.
    }
  }
}

/** Returns the dishes, each with its conflicts. A warning may name an allergen that the dish had not declared at its hand-out. */
function listDishes() {
  const avoided = listAvoided(order);
  return listItems(order).map((item, n) => {
    const added = String([...new Set(item.options.filter(option => option.quantity !== 0).map(option => option.id))].sort());
    const warnings = (order.allergy_warnings ?? []).filter(it => it.recipe === item.recipe && String(it.options ?? []) === added && avoided[n].includes(it.allergen));
    const declared = avoided[n].filter(tag => !warnings.some(it => it.allergen === tag)).flatMap(allergen => listCauses(item, allergen).map(cause => ({ allergen, cause })));
    return toDish({ ...item, side: false, conflicts: [describeCauses([...warnings, ...declared])].filter(Boolean) });
  });
}

function draw() {
  if (isUnknown) document.title = "Brigade";
  if (isUnknown || !order) return [h("p", {}, t(isUnknown ? "guest.unknown" : "link.connecting"))];
  const at = STEPS.indexOf(order.stage), isReady = order.stage === "ready", isOld = Date.now() - readAt > OLD_MS;
  document.getElementById("kitchen").textContent = order.kitchen || "Brigade";
  document.title = translate("guest", order.stage);
  const dishes = listDishes(), marked = dishes.filter(dish => dish.conflicts.length > 0), isWarned = order.allergy_warnings?.length > 0;
  return [(isWarned || marked.length > 0) && h("div.guest-warning", { key: "warning", role: "alert", class: isWarned ? "allergy-band" : "warn" },
    h("b", {}, t(isWarned ? "guest.warning" : "guest.conflict")), [...new Set(marked.map(dish => `${dish.title}: ${dish.conflicts}`))].map(text => h("p", {}, text))),
  order.display_number && h("p.soft", {}, t("guest.number")), h("p.number", {}, order.display_number),
    !(isWarned && order.stage === "collected") && h("h2", { class: isReady && "good" }, translate("guest", order.stage)),
    order.failure && h("p", {}, translate("guest.failure", order.failure)),
    h("p.time", { class: isOld && "warn" }, isOld ? t("guest.old", { time: formatTime(readAt) }) : isReady ? t("guest.collect") : order.expected_at && t("guest.expected", { time: formatTime(order.expected_at) })),
    h("ol.steps", {}, at >= 0 && STEPS.map((step, n) => h("li", { class: (n < at || isReady) && "done", "aria-current": n === at && !isReady && "step" }, translate("guest", step)))),
    // A replica of an earlier release sends only the names.
    order.items ? drawTicket({ dishes, note: order.note, avoid_allergens: findBands(order).whole }) : h("ul", {}, order.pizzas.map(name => h("li", {}, name))),
    h("p.traces", { class: !order.avoid_allergens?.length && "soft" }, t("allergy.shared"), " ", t("guest.mistake"))];
}

addEventListener("hashchange", () => location.reload());
// A hand-out can be undone, a dish can gain an allergen, and the guest can be erased, so the page keeps asking.
for (;;) {
  await read();
  patch(document.getElementById("main"), draw());
  await new Promise(resolve => setTimeout(resolve, ["collected", "cancelled"].includes(order?.stage) ? SERVED_ASK_MS : ASK_MS));
}
