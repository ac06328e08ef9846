// Shows a guest the progress of their order. If the replica that served the page fails, the page asks the others.

import { h, patch } from "./dom.js";
import { listItems, toDish } from "./items.js";
import { t, translate } from "./text.js";
import { drawTicket } from "./ticket.js";
import { formatTime } from "./words.js";

const STEPS = ["accepted", "preparing", "baking", "packing", "ready"];
const ASK_MS = 2_000, OLD_MS = 15_000;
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

function draw() {
  if (isUnknown || !order) return [h("p", {}, t(isUnknown ? "guest.unknown" : "link.connecting"))];
  const at = STEPS.indexOf(order.stage), isReady = order.stage === "ready", isOld = Date.now() - readAt > OLD_MS;
  document.getElementById("kitchen").textContent = order.kitchen || "Brigade";
  document.title = translate("guest", order.stage);
  return [order.display_number && h("p.soft", {}, t("guest.number")), h("p.number", {}, order.display_number), h("h2", { class: isReady && "good" }, translate("guest", order.stage)),
    order.avoid_allergens?.some(tag => order.lines.some(line => line.allergens_unconfirmed || line.allergens.includes(tag))) && h("p.warn", { role: "alert" }, t("guest.conflict")),
    order.failure && h("p", {}, translate("guest.failure", order.failure)),
    h("p.time", { class: isOld && "warn" }, isOld ? t("guest.old", { time: formatTime(readAt) }) : isReady ? t("guest.collect") : order.expected_at && t("guest.expected", { time: formatTime(order.expected_at) })),
    h("ol.steps", {}, at >= 0 && STEPS.map((step, n) => h("li", { class: (n < at || isReady) && "done", "aria-current": n === at && !isReady && "step" }, translate("guest", step)))),
    // A replica of an earlier release sends only the names.
    order.items ? drawTicket({ dishes: listItems(order).map(item => toDish({ ...item, side: false })), note: order.note, avoid_allergens: order.avoid_allergens }) : h("ul", {}, order.pizzas.map(name => h("li", {}, name))),
    h("p.traces", { class: !order.avoid_allergens?.length && "soft" }, t("allergy.shared"), " ", t("guest.mistake"))];
}

addEventListener("hashchange", () => location.reload());
while (!["collected", "cancelled"].includes(order?.stage)) {
  await read();
  patch(document.getElementById("main"), draw());
  await new Promise(resolve => setTimeout(resolve, ASK_MS));
}
