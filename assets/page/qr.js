// Draws QR codes, and the link with which a guest follows an order.

/** @import { GuestLink } from "kitchen-api" */

import { h } from "./dom.js";
import { follow } from "./reads.js";
import { t } from "./text.js";

const PRIVATE_HOST =
  /^(localhost|[^.]+|.*\.(local|lan|internal|home\.arpa)|(10|127|192\.168|172\.(1[6-9]|2\d|3[01]))(\.\d+)+)$/;
const LINK_MS = 60_000;

/**
 * @param {{ qr_size?: number | null, qr_path?: string | null }} code
 * @param {string} label
 */
export function drawCode({ qr_size, qr_path }, label) {
  const viewBox = `-4 -4 ${Number(qr_size) + 8} ${Number(qr_size) + 8}`;
  const attributes = { key: "qr", viewBox, "shape-rendering": "crispEdges", role: "img", "aria-label": label };
  return h("svg.qr", attributes, h("path", { d: qr_path }));
}

/**
 * A kitchen with `site.guest_url` returns a whole address. Otherwise, the link has this page's own, which guests may be unable to reach.
 * @param {{ id: string }} order
 */
export function drawGuestLink({ id }) {
  const path = `/v1/orders/${id}/guest-link`;
  /** @type {GuestLink | undefined} */
  const first = follow(path, LINK_MS);
  const isOwn = first?.url.startsWith("/");
  const link = isOwn ? follow(`${path}?base=${encodeURIComponent(new URL(".", location.href).href)}`, LINK_MS) : first;
  return h(
    "div.guest-link",
    { key: "link" },
    link && [
      drawCode(link, t("counter.link")),
      h("a", { href: link.url, target: "_blank" }, t("counter.link")),
      isOwn && PRIVATE_HOST.test(location.hostname) && h("small.soft", {}, t("counter.local_link")),
    ],
  );
}
