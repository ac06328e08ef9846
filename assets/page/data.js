// The store's content, with the types of the API. A field is missing until its first read has ended.

/** @import { ClusterView, DeviceView, Headline, IncidentView, KitchenView, OrderView, SettingsBody } from "kitchen-api" */

import { link } from "./link.js";
import { store } from "./store.js";

/**
 * @typedef {OrderView & import("./allergy.js").Order} Order
 * @typedef {object} Data
 * @property {KitchenView} [kitchen]
 * @property {Headline} [headline]
 * @property {number} [headlineAt] When the headline was read, by `performance.now()`.
 * @property {number} [headlineFrom] The node that gave the headline.
 * @property {number} readAt When any read last succeeded.
 * @property {Map<number, boolean | null>} ready Whether each node is ready. Null if it does not respond.
 * @property {ClusterView} [cluster]
 * @property {DeviceView[]} [devices]
 * @property {IncidentView[]} [incidents]
 * @property {Order[]} [open]
 * @property {Order[]} [handout]
 * @property {Order[]} [later]
 * @property {Order[]} [collected]
 * @property {{ items: import("kitchen-api").OfferView[] }} [menu]
 * @property {{ is_new: boolean }} [checklist]
 * @property {SettingsBody} [settings]
 * @property {import("./counter/change.js").Edit | null} [edit]
 */

/** @type {Data} */
export const data = store;

/** Returns the time by the kitchen's clock, because a tablet's own may be wrong. */
export const readClock = () => Date.now() + link.skew;

/** Returns true once the kitchen has finished its upgrade to these rules. Until then, it refuses their features. */
export const hasRules = (/** @type {number} */ version) => (data.cluster?.rules ?? 0) >= version;
