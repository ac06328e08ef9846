// The page's data about the kitchen. An event only triggers a read, and the page shows the result of that read. So the page does not need to
// repeat the kitchen's calculations. Reads go to the replica that sent the event, and each kind of read has a minimum interval.

import { access } from "./access.js";
import { reportFault } from "./failure.js";
import { listItems } from "./items.js";
import { ask, isMember, leave, learn, link } from "./link.js";

export const store = { pizzas: new Map(), ready: new Map(), failovers: [], last: null, events: 0, readAt: performance.now() };

/** `changed` is called when the page must be redrawn. main.js sets it. */
export const listeners = { changed: () => {} };

const STALE = "consistency=stale";
/** The reads. `gap` is the minimum interval, and `idle` the interval without events, in ms. `wakes` matches the events that trigger the read.
 * A read that `grows` with the menu takes at most a twentieth of the replica's time. */
const READS = [
  { name: "kitchen", path: `/v1/kitchen?${STALE}`, gap: 500, idle: 2_000, wakes: /order|pizza|device|kitchen|charge|incident/ },
  { name: "headline", path: "/v1/headline", gap: 400, idle: 1_000, wakes: /order|device|kitchen|charge|incident/ },
  { name: "devices", path: `/v1/devices?${STALE}`, gap: 200, idle: 2_000, wakes: /attempt|device|pizza|escalated|kitchen|incident/ },
  { name: "open", path: `/v1/orders?status=active&order=oldest&limit=40&${STALE}`, gap: 300, idle: 5_000, wakes: /order|pizza|incident/ },
  // A request scans only 2,000 archived orders, so it must begin with the newest.
  { name: "handout", path: `/v1/orders?status=ready&limit=100&${STALE}`, byEnd: true, gap: 1_000, idle: 10_000, wakes: /order/ },
  { name: "later", path: `/v1/orders?status=scheduled&order=oldest&limit=500&${STALE}`, gap: 2_000, idle: 10_000, wakes: /order/ },
  { name: "collected", read: readCollected, gap: 500, idle: 3_000, wakes: /order_changed/ },
  { name: "incidents", path: `/v1/incidents?open=true&${STALE}`, gap: 200, idle: 3_000, wakes: /incident/ },
  { name: "concerned", read: readConcerned, gap: 500, idle: 1_000, wakes: /incident/ },
  { name: "escalations", path: `/v1/escalations?${STALE}`, gap: 500, idle: 15_000, wakes: /escalated/ },
  { name: "checklist", path: "/v1/checklist", gap: 2_000, idle: 10_000, wakes: /recipe|menu|device|token|order_changed/, whole: true },
  { name: "recipes", path: `/v1/recipes?${STALE}`, gap: 500, idle: 60_000, wakes: /recipe|menu/, grows: true },
  { name: "settings", path: `/v1/kitchen/settings?${STALE}`, gap: 1_000, idle: 30_000, wakes: /$^/ },
  { name: "menu", path: `/v1/menu?${STALE}`, gap: 1_000, idle: 10_000, wakes: /recipe|menu|order|incident/, whole: true, grows: true },
  { name: "ingredients", path: `/v1/ingredients?${STALE}`, gap: 1_000, idle: 5_000, wakes: /recipe|menu|order|incident/ },
  { name: "backups", path: "/v1/cluster/backups", gap: 10_000, idle: 30_000, wakes: /$^/ },
  { name: "cluster", read: readCluster, gap: 300, idle: 2_000, wakes: /charge/ },
  { name: "strays", read: findStrays, gap: 500, idle: 1_500, wakes: /$^/ },
].map(read => ({ ...read, asked: -Infinity, waits: true, runs: false, tookMs: 0 }));

/** `left` returns the time until an event, and `since` the time since an event, in ms. Both take into account how long ago the value was read. */
export const left = (ms, name) => ms - (performance.now() - (store[`${name}At`] ?? performance.now()));
export const since = (ms, name) => ms + (performance.now() - (store[`${name}At`] ?? performance.now()));

/** Triggers all reads at once, because some changes, such as a hold, cause no event. */
const readAll = () => READS.forEach(read => Object.assign(read, { waits: true, asked: -Infinity }));
link.onWrite = readAll;

/** Prepares for a new connection: triggers all reads, and returns the log index after which the event stream continues. */
export async function startIndex() {
  for (const read of READS) Object.assign(read, { waits: true, runs: false });
  const after = store.last ?? (await ask(`/v1/kitchen?${STALE}`)).index;
  // If the replica no longer has the events after this index, the next attempt starts at the replica's current index.
  store.last = null;
  pump();
  return after;
}

/** Handles the events of a log entry. */
export function handleEntry(entry) {
  store.last = entry.index;
  store.events += entry.events.length;
  store.heard = entry.at;
  for (const { event, node, epoch, order, to } of entry.events) {
    if (to === "COLLECTED") handedOut = [...new Set([order, ...handedOut])].slice(0, UNDO_MAX);
    for (const read of READS) if (read.wakes.test(event)) read.waits = true;
    if (event === "in_charge" && !store.failovers.some(f => f.epoch === epoch)) store.failovers = [{ node, epoch, at: entry.at }, ...store.failovers].slice(0, 8);
  }
}

/** Starts the reads that are due. main.js calls this every 50 ms. */
export function pump() {
  if (!access.in) return;
  const now = performance.now();
  for (const read of READS) {
    const age = now - read.asked;
    if (!read.runs && age >= 20 * read.tookMs && ((read.waits && age >= read.gap) || age >= read.idle)) start(read, now);
  }
}

async function start(read, now) {
  Object.assign(read, { asked: now, waits: false, runs: true });
  try {
    if (read.read) await read.read();
    else {
      const asked = performance.now();
      const { json, node } = await ask(read.path);
      if (read.grows && json.items.length > 200) read.tookMs = performance.now() - asked;
      if (read.name === "recipes") recipes = new Map(json.items.map(recipe => [recipe.id, recipe]));
      // The replica read its state about halfway through the round trip. Countdowns start at that time.
      store[`${read.name}At`] = (asked + performance.now()) / 2;
      if (read.name === "headline" && store.headline && json.level !== store.headline.level) readAll();
      store[read.name] = read.whole ? json : json.items ?? json;
      if (read.name === "headline") store.headlineFrom = node;
      // An order that becomes ready is appended, so that the others stay where they are.
      if (read.byEnd) json.items.sort((a, b) => Date.parse(a.ended_at) - Date.parse(b.ended_at) || a.number - b.number);
      if (read.name === "kitchen") noteCharge(json.in_charge);
    }
    if (link.state === "live") store.readAt = performance.now();
  } catch (error) {
    // If the replica is dead, the event stream ends, and if the data is old, the page shows a warning.
    reportFault(error);
  }
  read.runs = false;
  listeners.changed();
}

/** Adds the replica in charge to the history if the page missed the event, because it was not open or not connected at the time. */
function noteCharge(charge) {
  if (!charge || store.failovers.some(f => f.epoch >= charge.epoch)) return;
  const at = new Date(Date.now() + link.skew - charge.since_ms).toISOString();
  store.failovers = [{ node: charge.node, epoch: charge.epoch, at }, ...store.failovers].slice(0, 8);
}

let doubts = 0;

/** Reads the cluster's state, and the lag of each replica, which only the leader knows. Also checks that the connected replica responds. */
async function readCluster() {
  try {
    const { json } = await ask("/v1/cluster", { limitMs: 1_000 });
    store.cluster = json;
    if (store.kitchen) learn(json.members, store.kitchen.demo_url);
    doubts = json.leader === null ? doubts + 1 : 0;
  } catch (error) {
    doubts += 2;
    throw error;
  } finally {
    // Try another replica after two failed reads, or after four reads without a leader, which take longer than an election.
    if (doubts >= 4) leave();
    if (doubts >= 4) doubts = 0;
  }
  const addresses = store.cluster.members.filter(m => m.api).map(m => [m.node, `${location.protocol}//${m.api}`]);
  const leader = addresses.find(([node]) => node === store.cluster.leader && node !== store.cluster.seen_by);
  if (leader && !isMember()) store.led = null;
  else store.led = leader ? (await ask("/v1/cluster", { at: leader[1], limitMs: 1_000 }).catch(() => ({}))).json : store.cluster;
}

/** Reads the pizzas that are on a device, but not in the list of open orders. */
async function findStrays() {
  const held = (store.devices ?? []).flatMap(d => d.lanes.map(l => l.content)).filter(id => id && id !== "unknown");
  const known = new Set((store.open ?? []).flatMap(o => o.pizzas.map(p => p.id)));
  const strays = held.filter(id => !known.has(id)).slice(0, 20);
  for (const id of store.pizzas.keys()) if (!strays.includes(id)) store.pizzas.delete(id);
  for (const id of strays) {
    const { json } = await ask(`/v1/pizzas/${id}?${STALE}`);
    store.pizzas.set(id, { ...json, at: performance.now() });
  }
}

/** Each of these orders costs a request every second. The others follow once the first questions are answered. */
const CONCERNED_MAX = 20;

const listOrders = () => [store.open, store.handout, store.later].flatMap(list => list ?? []);
const findKnown = isWanted => listOrders().find(isWanted) ?? store.concerned?.find(isWanted);

/** A pizza's ID begins with the number of its order. */
const owns = (order, pizza) => pizza.startsWith(`${order.number}.`);

export const findOrder = id => findKnown(o => o.id === id);
export const findOrderOfPizza = pizza => findKnown(o => owns(o, pizza));

/** Reads the orders that a question or a stray pizza is about, and that no list has, such as those that were handed out. */
async function readConcerned() {
  const listed = listOrders(), incidents = store.incidents ?? [];
  const read = path => ask(`${path}?${STALE}`).then(({ json }) => json, error => void reportFault(error));
  const pizzas = [...incidents.flatMap(i => i.pizza ?? []), ...store.pizzas.keys()].filter(id => !listed.some(o => owns(o, id))).slice(0, CONCERNED_MAX);
  const owners = await Promise.all(pizzas.map(async id => findOrderOfPizza(id)?.id ?? (await read(`/v1/pizzas/${id}`))?.order));
  const served = incidents.filter(i => i.kind === "allergen_served");
  const ids = [...new Set([...served.map(i => i.order), ...owners, ...incidents.map(i => i.order)])].filter(id => id && !listed.some(o => o.id === id));
  const orders = await Promise.all(ids.slice(0, CONCERNED_MAX).map(async id => (await read(`/v1/orders/${id}`)) ?? findOrder(id)));
  store.concerned = orders.filter(Boolean);
}

const UNDO_MAX = 6;
let handedOut = [];

/** Reads the orders that were handed out last. The list has only the newest orders, so events supply those that were placed long ago. */
async function readCollected() {
  const { items } = (await ask(`/v1/orders?status=ended&limit=20&${STALE}`)).json;
  handedOut = handedOut.filter(id => !store.collected?.some(o => o.id === id && o.undo_until && !canUndo(o)));
  for (const id of handedOut.filter(id => !items.some(o => o.id === id))) items.push((await ask(`/v1/orders/${id}?${STALE}`)).json);
  store.collected = items.filter(o => o.undo_until).sort((a, b) => b.undo_until.localeCompare(a.undo_until)).slice(0, UNDO_MAX);
}

export const canUndo = o => Date.parse(o.undo_until) > Date.now() + link.skew;

let recipes = new Map();

export const findRecipe = id => recipes.get(id);

/** Returns the title of a dish, or its ID if it has none. A dish that has left the menu is still named in its orders. */
export const nameDish = id => (findRecipe(id)?.title ?? listItems(store.open?.find(o => o.pizzas.some(p => p.recipe === id))).find(item => item.recipe === id)?.title) || id;

/** Returns all known pizzas by ID: the pizzas in open orders, and those that were read separately. */
export const idPizzas = () => new Map([...store.pizzas, ...(store.open ?? []).flatMap(o => o.pizzas.map(p => [p.id, p]))]);

/** Like `left`, for a time of a pizza. If the pizza was read separately, `at` is the time when it was read. */
export const ahead = (pizza, ms) => (pizza.at ? ms - (performance.now() - pizza.at) : left(ms, "open"));
